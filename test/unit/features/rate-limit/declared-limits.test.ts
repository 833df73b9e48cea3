/** A worker stores the limits of its definition that the queue lacks, before it claims a job. */

import { expect, it, onTestFinished, vi } from "vitest";
import { copyQueues, defineQueue, type LimitsChange } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

const rate = { max: 50, duration: "1s" } as const;
const ALL: LimitsChange = {
  concurrency: 2,
  rate: { ...rate, algorithm: "bucket" },
  names: { constructor: { ...rate, algorithm: "sliding" as const } },
  lanes: { concurrency: 3, rate, maxWaiting: 40 },
  maxWaiting: 100,
  fairness: "slots",
};

function setUp(limits: LimitsChange) {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const mail = defineQueue("mail", { jobs: { send: {}, constructor: {} }, limits });
  const queue = world.queue(mail);
  const seen = { active: 0, peak: 0, done: 0 };
  const handler = async () => {
    seen.peak = Math.max(seen.peak, ++seen.active);
    await new Promise<void>((resolve) => world.clock.after(100, resolve));
    seen.active--;
    seen.done++;
  };
  const addSix = () => queue.addBulk(Array.from({ length: 6 }, () => ({ name: "send", data: {} })));
  return { world, mail, queue, seen, addSix, start: () => world.worker(mail, handler, { concurrency: 6 }) };
}

it("stores what setLimits would, before the first claim", async () => {
  const { world, mail, queue, seen, addSix, start } = setUp(ALL);
  await addSix();
  await start().waitUntilReady();
  const stored = await queue.limits();
  await world.queue("other").setLimits(mail.limits);
  expect(stored).toEqual(await world.queue("other").limits());
  await world.clock.advance("1s");
  expect(seen).toMatchObject({ peak: 2, done: 6 });
});

it.each<LimitsChange>([
  ALL,
  { concurrency: null, fairness: "jobs", lanes: null, names: { gone: null } },
  { lanes: { ordered: true } },
  { lanes: { ordered: false } },
])("neither changes a limit nor warns after the deploy script: %#", async (limits) => {
  const { world, mail, queue, start } = setUp(limits);
  await queue.setLimits(mail.limits);
  const act = vi.spyOn(world.connection, "act");
  await start().waitUntilReady();
  const writes = act.mock.calls.filter(([command]) => /^(?:LIMITS|GDEFAULTS|GRATE)$/.test(command));
  // With the part `none`, LIMITS stores only the record.
  expect(writes.filter(([, , args]) => !args.includes("none"))).toEqual([]);
  expect(world.logger.messages("warn")).toEqual([]);
});

it("keeps stored limits that differ, adds the missing ones, and warns once", async () => {
  const { world, queue, start } = setUp({ ...ALL, maxWaiting: null });
  await queue.setLimits({ concurrency: 5, maxWaiting: 7, lanes: { rate: { max: 1, duration: "1m" } } });
  await start().waitUntilReady();
  expect(await queue.limits()).toMatchObject({
    concurrency: 5,
    maxWaiting: 7,
    rate: { max: 50 },
    lanes: { concurrency: 3, rate: { max: 1 } },
  });
  expect(world.logger.messages("warn")).toEqual([
    expect.stringContaining(
      '"concurrency" is 5 instead of 2; "maxWaiting" is 7 instead of unset; "lanes.rate" is ' +
        "1 per 60000 ms (window) instead of 50 per 1000 ms (window). " +
        "To use the declared ones, call queue.setLimits(definition.limits)",
    ),
  ]);
});

it("keeps lanes ordered when a definition removes their limits", async () => {
  const { world, mail, queue, start } = setUp({ lanes: null });
  await queue.setLimits({ lanes: { ...ALL.lanes, ordered: true } });
  await queue.setLimits(mail.limits);
  expect((await queue.limits()).lanes).toEqual({ ordered: true });
  await start().waitUntilReady();
  expect(world.logger.messages("warn")).toEqual([expect.stringContaining('declares: "lanes.ordered" is true.')]);
});

it("runs a lane in the declared order, through a delay and a retry", async () => {
  const { world, mail, queue } = setUp({ lanes: { ordered: true } });
  const done: unknown[] = [];
  const handler = ({ data, attempt }: { data: unknown; attempt: number }) => {
    if (data === "second" && attempt === 1) throw new Error("The receiver is down");
    done.push(data);
  };
  await world.worker(mail, handler, { concurrency: 3 }).waitUntilReady();
  await queue.add("send", "first", { lane: "acme", delay: "1s" });
  for (const data of ["second", "third"]) await queue.add("send", data, { lane: "acme" });
  await world.clock.advance("1m");
  expect(done).toEqual(["first", "second", "third"]);
});

it("keeps a stored order that the definition turns off, and warns", async () => {
  const { world, queue, start } = setUp({ lanes: { ordered: false } });
  await queue.setLimits({ lanes: { ordered: true } });
  await start().waitUntilReady();
  expect((await queue.limits()).lanes).toEqual({ ordered: true });
  expect(world.logger.messages("warn")).toEqual([expect.stringContaining('"lanes.ordered" is true instead of unset')]);
});

it.each(["server_busy", "out_of_memory"] as const)("claims nothing while it waits out %s", async (code) => {
  const { world, seen, addSix, start } = setUp({ concurrency: 2 });
  await addSix();
  world.faults.rejectNext({ command: "LIMITS", times: 3, code });
  start();
  await world.clock.advance("2s");
  expect(seen.peak).toBe(0);
  await world.clock.advance("2s");
  expect(seen).toMatchObject({ peak: 2, done: 6 });
  expect(world.logger.messages("warn")).toEqual([expect.stringContaining("claims no job until")]);
});

it("stops trying when the worker closes", async () => {
  const { world, queue, start } = setUp({ concurrency: 2 });
  world.faults.rejectNext({ command: "LIMITS" });
  const worker = start();
  await world.clock.settle();
  await worker.close();
  await world.clock.advance("5s");
  await expect(worker.waitUntilReady()).rejects.toMatchObject({ code: "closed" });
  expect((await queue.limits()).concurrency).toBeUndefined();
});

it("fails, and names the deploy script, if it may not store a limit", async () => {
  const { world, seen, addSix, start } = setUp({ concurrency: 2 });
  await addSix();
  world.faults.rejectNext({ command: "LIMITS", code: "permission" });
  const worker = start();
  const ready = worker.waitUntilReady();
  await expect(ready).rejects.toMatchObject({ code: "permission" });
  await expect(ready).rejects.toThrow("queue.setLimits(definition.limits) in a deploy script");
  await world.clock.advance("5s");
  expect([worker.health().reason, seen.peak]).toEqual(["failed", 0]);
});

/** Starts a worker, and then deletes the queue's limits and worker list, as an empty restart would. */
async function loseData({ world, start }: ReturnType<typeof setUp>) {
  const worker = start();
  await world.clock.advance("1s");
  await world.connection.command(["DEL", "emq:{mail}:meta", "emq:{mail}:workers"]);
  return worker;
}

it.each([0, 3])("stores lost limits before its next claim, after %i failures", async (times) => {
  const setup = setUp({ concurrency: 2 });
  const { world, seen, addSix } = setup;
  await loseData(setup);
  const added = addSix();
  world.faults.outage("1s");
  if (times > 0) world.faults.rejectNext({ command: "LIMITS", times, code: "server_busy" });
  await world.clock.advance("1m");
  await added;
  expect(seen).toMatchObject({ peak: 2, done: 6 });
});

it("does not restore a removed limit after a mere reconnect, however late", async () => {
  const { world, queue, start } = setUp({ concurrency: 2 });
  start();
  await world.clock.advance("1s");
  await queue.setLimits({ concurrency: null });
  world.faults.outage("10m");
  await world.clock.advance("11m");
  expect((await queue.limits()).concurrency).toBeUndefined();
});

it("warns and goes on if it may not restore a limit", async () => {
  const setup = setUp({ concurrency: 2 });
  const { world, seen, addSix } = setup;
  await loseData(setup);
  world.faults.outage("1s");
  world.faults.rejectNext({ command: "LIMITS", code: "permission" });
  await world.clock.advance("2s");
  await addSix();
  await world.clock.advance("1s");
  expect(seen.done).toBe(6);
  expect(world.logger.messages("warn")).toContainEqual(
    expect.stringMatching(/goes on without its declared.*ACL forbids/),
  );
});

it("closes while it waits to restore a limit", async () => {
  const setup = setUp({ concurrency: 2 });
  const { world } = setup;
  const worker = await loseData(setup);
  world.faults.outage("1s");
  world.faults.rejectNext({ command: "LIMITS", times: 100, code: "server_busy" });
  await world.clock.advance("3s");
  const closed = vi.fn<() => void>();
  void worker.close().then(closed);
  await world.clock.advance("2s");
  expect(closed).toHaveBeenCalled();
});

it("leaves a queue into which an export can be imported, and then runs its jobs", async () => {
  const [old, { world, seen, start }] = [setUp(ALL), setUp(ALL)];
  await old.addSix();
  start();
  await world.clock.advance("1m");
  await copyQueues(old.world.connection, world.connection);
  await world.clock.advance("1m");
  expect(seen).toMatchObject({ peak: 2, done: 6 });
});

it("a test world waits for the limits in a drain and in an inline add", async () => {
  const { world, mail, addSix } = setUp(ALL);
  await addSix();
  world.worker(mail, () => {}, { autorun: false });
  expect((await world.drain()).completed).toBe(6);
  await using inline = createTestWorld({ inline: true });
  const handler = vi.fn<() => void>();
  inline.worker(mail, handler);
  await inline.queue(mail).add("send", {});
  expect(handler).toHaveBeenCalledOnce();
});

it.each([
  [null, "invalid_option"],
  [{ concurency: 1 }, "unknown_option"],
  [{ concurrency: 0 }, "invalid_limit"],
  [{ lanes: { rate: { max: 1 } } }, "invalid_rate"],
  [{ lanes: { ordered: "yes" } }, "invalid_option"],
  [{ names: { sned: rate } }, "invalid_name"],
])("defineQueue refuses the limits %j", (limits, code) => {
  expect(() => defineQueue("mail", { jobs: { send: {} }, lane: () => "acme", limits: limits as never })).toThrow(
    expect.objectContaining({ code }),
  );
});

it("a definition has its own copy of the limits, and an empty one by default", () => {
  const limits = { lanes: { concurrency: 2 } };
  const mail = defineQueue("mail", { jobs: { send: {} }, limits });
  limits.lanes.concurrency = 0;
  expect(mail.limits).toEqual({ lanes: { concurrency: 2 } });
  expect(defineQueue("mail", { jobs: { send: {} } }).limits).toEqual({});
});
