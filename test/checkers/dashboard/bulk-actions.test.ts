/**
 * Two operators open dialogs of bulk actions and confirm them later, alone or together, through two dashboards. In
 * between, jobs arrive, fall due, run, die and are removed, and replies get lost.
 *
 * 1. An action changes no job that it has not counted, except the parents that it has named.
 * 2. It changes every counted job that is still as it was, and its replies say how many it has changed.
 * 3. A job that has run since the count is not retried or promoted.
 *
 * `ECHOMQ_PROGRAMS` and `ECHOMQ_SEED` choose other programs.
 *
 * @module-tag slow
 */

import { expect, it } from "vitest";
import { FlowProducer } from "../../../src/index.ts";
import type { Output } from "../../../ui/dashboard/api.ts";
import { openWorld } from "../../support/worlds/test-world.ts";
import { bulkPages, COLLEAGUE } from "../../unit/integrations/dashboard/bulk-fixture.ts";
import type { Seeded } from "../runner/checker.ts";
import { Draw } from "../runner/draw.ts";
import { runnerOf } from "../runner/runner.ts";
import { numberedSeeds } from "../runner/seeds.ts";

const ROUNDS = 8;

const ACTIONS = [
  ["retry", "dead"],
  ["retry", "dead"],
  ["remove", "dead"],
  ["remove", "pending"],
  ["remove", "scheduled"],
  ["promote", "scheduled"],
  ["promote", "retrying"],
  ["cancel", "pending"],
  ["cancel", undefined],
] as const;

const { checkSeeds } = runnerOf({ generate: (seed) => ({ seed }), play });

it.each(numberedSeeds(4))("program %i keeps the rules", async (seed) => {
  await checkSeeds([seed]);
});

async function play({ seed }: Seeded): Promise<void> {
  const { oneOf, chance, times } = new Draw(seed, 1);
  const world = openWorld({ checkedQueue: "q" });
  const queue = world.queue("q");
  const flows = new FlowProducer({ connection: world.connection });
  const { open, network, get } = await bulkPages(world, { queues: ["q"] });
  const ids: string[] = [];
  const runs: string[] = [];
  const fail = ({ id }: { id: string }) => {
    runs.push(id);
    throw new Error("down");
  };
  const options = () => ({
    lane: oneOf("a", "b"),
    attempts: oneOf(1, 1, 2),
    backoff: "1m",
    delay: oneOf(0, 0, 30_000),
  });

  async function arrive() {
    for (const opts of times(1, 4, options)) ids.push((await queue.add("mail", {}, opts)).id);
    if (!chance(0.4)) return;
    const flow = await flows.add({
      name: "top",
      queueName: "q",
      children: [{ name: "mail", queueName: "q", opts: options() }],
    });
    ids.push(flow.job.id, flow.children[0]!.job.id);
  }
  async function work(ms: number) {
    const worker = world.worker("q", fail);
    await world.clock.advance(ms);
    await world.clock.settle();
    await worker.close();
  }
  /** By ID, what any action would change. */
  async function snapshot() {
    const read = (id: string) =>
      world.connection.command(["HMGET", `emq:{q}:job:${id}`, "state", "attempts", "withdrawn", "finished_at"]);
    return new Map(await Promise.all(ids.map(async (id) => [id, JSON.stringify(await read(id))] as const)));
  }
  async function openDialog([change, state]: (typeof ACTIONS)[number], choices = {}) {
    const filter = { ...(state && { state }), ...(chance(0.4) && { lane: oneOf("a", "b") }) };
    const listed = chance(0.3)
      ? ((await get("jobs", { queue: "q", ...filter })) as Output<"jobs">).jobs.filter(() => chance(0.7))
      : undefined;
    const dialog = await open({ change, filter, selected: listed }, choices);
    return { ...dialog, change, seen: await snapshot(), runsBefore: runs.length };
  }

  async function confirmAndCheck(dialog: Awaited<ReturnType<typeof openDialog>>) {
    const { change, ids: counted, tally, confirm, seen, runsBefore } = dialog;
    const before = await snapshot();
    network.losesReply = counted.length > 0 && chance(0.3);
    const done = await confirm();
    const after = await snapshot();
    const changed = ids.filter((id) => before.get(id) !== after.get(id));
    const named = tally.affected.map(({ id }) => id);
    // A parent that was dead at the count can be waiting again by now.
    const isRevived = (id: string) => seen.get(id) !== before.get(id) && before.get(id)!.includes("awaiting");
    expect(changed.filter((id) => !counted.includes(id) && !named.includes(id) && !isRevived(id))).toEqual([]);
    const isPlain = async (id: string) => (await queue.getJob(id))?.name !== "top";
    for (const id of counted)
      if (seen.get(id) === before.get(id) && (await isPlain(id))) expect(changed, `${change} ${id}`).toContain(id);
    expect(done).toBeLessThanOrEqual(changed.filter((id) => counted.includes(id)).length);
    if (counted.every((id) => seen.get(id) === before.get(id)) && change !== "retry") expect(done).toBe(tally.count);
    if (change === "retry" || change === "promote")
      expect(changed.filter((id) => counted.includes(id) && runs.includes(id, runsBefore))).toEqual([]);
  }

  await arrive();
  await work(0);
  for (let round = 0; round < ROUNDS; round++) {
    await arrive();
    if (chance()) await work(oneOf(0, 40_000));
    const action = oneOf(...ACTIONS);
    const dialogs = [await openDialog(action), await openDialog(chance(0.7) ? action : oneOf(...ACTIONS))];
    for (const dialog of dialogs) {
      if (chance()) await arrive();
      if (chance()) await work(oneOf(0, 0, 40_000));
      if (chance(0.2)) await queue.remove(oneOf(...ids), { force: true }).catch(() => {});
      await confirmAndCheck(dialog);
    }
  }

  // Both confirm at once, while a worker runs the jobs and they die again.
  await work(120_000);
  const together = [await openDialog(ACTIONS[0]), await openDialog(ACTIONS[0], COLLEAGUE)];
  runs.length = 0;
  world.worker("q", fail);
  await Promise.all([...together.map(({ confirm }) => confirm()), world.clock.advance("3s")]);
  await world.clock.settle();
  expect(runs).toEqual([...new Set(runs)]);
}
