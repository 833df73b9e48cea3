/** A bulk action reaches the jobs that its dialog has counted, and the relatives that it has named. */

import { describe, expect, it } from "vitest";
import { FlowProducer, type JobOptions, UnrecoverableError } from "../../../../src/index.ts";
import type { Output } from "../../../../ui/dashboard/api.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { bulkPages, COLLEAGUE } from "./bulk-fixture.ts";

async function setup(options = {}) {
  const world = openWorld({ checkedQueue: "q" });
  const queue = world.queue("q");
  const runs: string[] = [];
  const add = async (length: number, opts: JobOptions = {}) =>
    (await queue.addBulk(Array.from({ length }, () => ({ name: "mail", data: {}, opts })))).map(({ id }) => id);
  const fail = ({ id }: { id: string }) => {
    runs.push(id);
    throw new UnrecoverableError("down");
  };
  const states = (ids: readonly string[], of = queue) => Promise.all(ids.map((id) => of.getState(id)));
  const flows = new FlowProducer({ connection: world.connection });
  return { ...(await bulkPages(world, options)), world, queue, runs, add, fail, states, flows };
}

const kindsOf = ({ affected }: { affected: { kind: string; id: string }[] }) =>
  Object.fromEntries(affected.map(({ id, kind }) => [id, kind]));

describe.each(["remove", "cancel"] as const)("%s", (change) => {
  it("leaves the jobs that fall due after the count", async () => {
    const { world, queue, add, open, states, fail } = await setup();
    await queue.lane("acme").pause();
    const [ready, later] = [await add(3, { lane: "acme" }), await add(2, { lane: "acme", delay: "3s" })];
    world.worker("q", fail);
    const dialog = await open({ change, filter: { state: "pending", lane: "acme" } });
    await world.clock.advance("6s");
    expect(await dialog.confirm()).toBe(3);
    expect(await states([...ready, ...later])).toEqual(["absent", "absent", "absent", "pending", "pending"]);
  });

  it("follows a counted job that has fallen due, unless it no longer matches", async () => {
    const { queue, add, open } = await setup();
    const [id] = await add(1, { delay: "1h" });
    const all = await open({ change, filter: { state: "scheduled" } });
    const delayed = await open({ change, filter: { state: "scheduled", waitKind: "delay" } });
    await queue.promote(id!);
    expect([await delayed.confirm(), await all.confirm()]).toEqual([0, 1]);
  });

  it("names the parents that die or go on, in any queue and lane", async () => {
    const { world, open, flows, states } = await setup({ queues: ["q", "top"] });
    const leaf = (opts = {}) => ({ name: "leaf", queueName: "q", opts: { lane: "a", ...opts } });
    const middle = { name: "middle", queueName: "top", opts: { lane: "b" }, children: [leaf(), leaf()] };
    const root = await flows.add({ name: "root", queueName: "top", children: [middle] });
    const easy = await flows.add({ name: "easy", queueName: "top", children: [leaf({ onFailure: "ignore" })] });
    const hidden = await flows.add({ name: "root", queueName: "hidden", children: [leaf()] });
    const ids = [root.job.id, root.children[0]!.job.id, easy.job.id];
    const { tally, confirm } = await open({ change, filter: { state: "pending", lane: "a" } });
    expect(ids.map((id) => kindsOf(tally)[id])).toEqual(["parent_dies", "parent_dies", "parent_goes_on"]);
    expect(tally.affected).toContainEqual({ kind: "parent_dies", id: ids[1], queue: "top", lane: "b" });
    expect([tally.affected.length, JSON.stringify(tally.affected).includes(hidden.job.id)]).toEqual([4, false]);
    expect(await confirm()).toBe(4);
    await world.clock.settle();
    expect(await states(ids, world.queue("top"))).toEqual(["dead", "dead", "pending"]);
  });

  it("spares a refund unless it is forced", async () => {
    const { world, queue, open } = await setup();
    world.worker("q", async (_, { step }) => {
      const undo = () => step.add("refund", { queueName: "q", name: "refund", data: {}, opts: { delay: "1h" } });
      await step.run("charge", () => 1, { undo });
      throw new UnrecoverableError("Sold out");
    });
    await queue.add("order", {});
    await world.drain();
    const request = { change, filter: { state: "scheduled" } } as const;
    expect((await open(request)).tally).toMatchObject({ count: 0, owing: 1, skipped: { undo_owed: 1 } });
    const forced = await open(request, { force: true });
    expect([forced.tally.count, forced.tally.owing, forced.tally.skipped]).toEqual([1, 1, {}]);
    expect([await forced.confirm(), await queue.getJobCounts("scheduled")]).toEqual([1, { scheduled: 0 }]);
  });

  it("lets no job of an ordered lane start between its batches", { tags: "slow" }, async () => {
    const { world, queue, add, open, runs } = await setup();
    await queue.setLimits({ lanes: { ordered: true } });
    const ids = await add(250, { lane: "a" });
    const { confirm } = await open({ change, filter: { state: "pending", lane: "a" } });
    let isFirst = true;
    const done = await confirm(async () => {
      if (!isFirst) return;
      isFirst = false;
      expect(await Promise.all([ids[0]!, ids[249]!].map((id) => queue.getState(id)))).toEqual(["pending", "absent"]);
      world.worker("q", ({ id }) => void runs.push(id));
      await world.clock.advance(100);
    });
    expect([done, runs]).toEqual([250, []]);
  });
});

it("a cancellation names a workflow's children, and the workflow of a child", async () => {
  const { world, queue, open, states } = await setup();
  world.worker("q", (_, { step }) =>
    step.call("ship", { queueName: "q", name: "ship", data: {}, opts: { delay: "1h" } }),
  );
  const order = await queue.add("order", {});
  await world.drain();
  const ofChild = await open({ change: "cancel", filter: { name: "ship" } });
  const ofOrder = await open({ change: "cancel", filter: { name: "order" } });
  expect(kindsOf(ofChild.tally)).toEqual({ [order.id]: "workflow_fails" });
  expect(kindsOf(ofOrder.tally)).toEqual({ [ofChild.ids[0]!]: "child_cancelled" });
  expect((await open({ change: "cancel" })).tally.affected).toEqual([]);
  await ofOrder.confirm();
  expect(await states(ofChild.ids)).toEqual(["absent"]);
});

it("a cancellation in several queues takes parents first, so that none fails", async () => {
  const { world, open, flows } = await setup();
  const opts = { lane: "acme" };
  const { job } = await flows.add({ name: "a", queueName: "z", opts, children: [{ name: "b", queueName: "q", opts }] });
  const { confirm } = await open({ change: "cancel", queues: ["q", "z"], filter: opts });
  expect([await confirm(), await world.queue("z").getState(job.id)]).toEqual([2, "absent"]);
});

describe("a retry", () => {
  const DEAD = { change: "retry", filter: { state: "dead" } } as const;

  it("leaves a job that a colleague has retried, even if it has died again in the same millisecond", async () => {
    const { world, add, open, runs, fail } = await setup();
    const [id] = await add(1);
    world.worker("q", fail);
    await world.drain();
    const [mine, theirs] = [await open(DEAD), await open(DEAD, COLLEAGUE)];
    const before = world.clock.now();
    await theirs.confirm();
    await world.drain();
    expect([world.clock.now(), await mine.confirm()]).toEqual([before, 0]);
    expect(runs).toEqual([id, id]);
  });

  it("lets no colleague in between its comparison and its write", async () => {
    const { world, add, open, runs, fail } = await setup();
    const [id] = await add(1);
    world.worker("q", fail);
    await world.drain();
    const [mine, theirs] = [await open(DEAD), await open(DEAD, COLLEAGUE)];
    const { connection } = world;
    const act = connection.act.bind(connection);
    let colleague: Promise<number> | undefined;
    connection.act = async (command, keys, args) => {
      if (command === "FEDIT" && colleague === undefined) {
        colleague = theirs.confirm();
        await world.clock.settle();
      }
      return await act(command, keys, args);
    };
    const done = await mine.confirm();
    await world.clock.advance("1s");
    expect([done, await colleague, runs]).toEqual([1, 0, [id, id]]);
  });

  it("counts no selected job that has run since the list showed it", async () => {
    const { world, queue, add, open, fail, get } = await setup();
    const [first, second] = await add(2);
    world.worker("q", fail);
    await world.drain();
    const { jobs: selected } = await get("jobs", { queue: "q", state: "dead" });
    await queue.retry(first!);
    await world.drain();
    const { ids, tally } = await open({ ...DEAD, selected });
    expect([ids, tally.skipped]).toEqual([[second], { changed: 1 }]);
  });

  it("of a parent names its dead child, and leaves one that a colleague has run", async () => {
    const { world, queue, open, runs, fail, flows } = await setup();
    const { children } = await flows.add({ name: "top", queueName: "q", children: [{ name: "leaf", queueName: "q" }] });
    const child = children[0]!.job.id;
    world.worker("q", fail);
    await world.drain();
    const parents = { change: "retry", filter: { state: "dead", name: "top" } } as const;
    const { tally, confirm } = await open(parents);
    expect(kindsOf(tally)).toEqual({ [child]: "child_retried" });
    await world.clock.advance(5);
    await queue.retry(child);
    await world.drain();
    expect([await confirm(), await (await open(parents)).confirm()]).toEqual([0, 1]);
    await world.drain();
    expect(runs).toEqual([child, child, child]);
  });
});

it("counts in pages, without the jobs that arrive meanwhile", { tags: "slow" }, async () => {
  const { world, add, get } = await setup();
  await add(1001);
  const input = { queue: "q", state: "pending" };
  const read = (more = {}) => get("count", { ...input, ...more }) as Promise<Output<"count">>;
  const { count, cursor, until } = await read();
  world.clock.shift(5);
  await add(3);
  expect([count, (await read({ cursor, countedAt: until.countedAt })).count]).toEqual([1000, 1]);
});
