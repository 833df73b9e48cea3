/** Declared limits follow a deploy and its rollback, except those that a person has set or cleared. */

import { expect, it, onTestFinished, vi } from "vitest";
import { copyQueues, defineQueue, type LimitsChange } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

const META = "emq:{mail}:meta";
const hourly = (max: number) => ({ max, duration: "1h" }) as const;

function setUp() {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const queue = world.queue("mail");
  /** Starts a worker that declares these limits. */
  async function deploy(limits: LimitsChange | undefined) {
    const mail = defineQueue("mail", { jobs: { send: {}, "mail.digest": {} }, ...(limits && { limits }) });
    const worker = world.worker(mail, () => {}, { heartbeatInterval: "2s" });
    await world.advance("1s");
    return worker;
  }
  /** The concurrency limit once every worker has reviewed it. */
  async function settled(): Promise<number | undefined> {
    await world.advance("2m");
    return (await queue.limits()).concurrency;
  }
  /** Lists a worker that reports once, and has a heartbeat of a minute. */
  async function list(details: object): Promise<void> {
    const entry = { askedAt: world.clock.now(), beatMs: 60_000, concurrency: 1, names: null, ...details };
    await world.connection.command(["HSET", "emq:{mail}:workers", "other", JSON.stringify(entry)]);
  }
  return { world, queue, deploy, settled, list, warnings: () => world.logger.messages("warn") };
}

const FIRST: LimitsChange = {
  concurrency: 9,
  rate: hourly(9),
  maxWaiting: 90,
  lanes: { concurrency: 9, rate: hourly(9), maxWaiting: 90 },
  names: { send: hourly(9), "mail.digest": hourly(9) },
};
const SECOND: LimitsChange = {
  concurrency: 2,
  rate: { ...hourly(2), algorithm: "bucket" },
  maxWaiting: 20,
  fairness: "slots",
  lanes: { concurrency: 2, rate: { ...hourly(2), algorithm: "sliding" }, maxWaiting: 20, ordered: true },
  names: { "mail.digest": hourly(2) },
};

it.each([
  [FIRST, SECOND],
  [SECOND, FIRST],
  [SECOND, {}],
  [FIRST, { concurrency: null, rate: null, lanes: null }],
])("a lone worker has replaced the earlier declaration when it is ready: %#", async (before, after) => {
  const { world, queue, deploy, warnings } = setUp();
  await (await deploy(before)).close();
  await deploy(after);
  await world.queue("other").setLimits(after);
  expect(await queue.limits()).toEqual(await world.queue("other").limits());
  expect(warnings()).toEqual([]);
  expect((await queue.doctor()).isClean).toBe(true);
});

it("a change waits for the last old worker, even a paused one, and then takes seconds", async () => {
  const { world, queue, deploy, settled, warnings } = setUp();
  const old = await deploy({ concurrency: 9 });
  await deploy({ concurrency: 2 });
  await old.pause();
  expect(await settled()).toBe(9);
  await old.close();
  await world.advance("30s");
  expect((await queue.limits()).concurrency).toBe(2);
  expect(warnings()).toEqual([]);
});

it("an old worker that restarts late changes nothing, and a rollback does", async () => {
  const { deploy, settled } = setUp();
  await (await deploy({ concurrency: 9 })).close();
  const current = await deploy({ concurrency: 2 });
  await deploy({ concurrency: 9 });
  expect(await settled()).toBe(2);
  await current.close();
  expect(await settled()).toBe(9);
});

it("a worker says so if it runs under another service's limit for longer than a deploy takes", async () => {
  const { world, deploy, settled, warnings } = setUp();
  await deploy({ concurrency: 50, rate: hourly(9) });
  await deploy({ concurrency: 2, rate: hourly(9) });
  await world.advance("25m");
  expect(warnings()).toEqual([]);
  await world.advance("10m");
  expect(await settled()).toBe(50);
  expect(warnings()).toEqual([expect.stringMatching(/declare different limits.*: "concurrency" is 50 instead of 2\./)]);
});

it("two short disagreements are not reported as a long one, and neither are limits that add up", async () => {
  const { world, deploy, warnings } = setUp();
  await deploy({ concurrency: 9 });
  await deploy({ rate: hourly(9) });
  await world.advance("40m");
  expect(warnings()).toEqual([]);

  const other = setUp();
  const old = await other.deploy({ concurrency: 9 });
  await other.deploy({ concurrency: 2 });
  await old.close();
  await other.world.advance("40m");
  await other.deploy({ concurrency: 2, rate: hourly(9) });
  await other.world.advance("5m");
  expect(other.warnings()).toEqual([]);
});

it("a canary's new limit applies at once, and goes with the canary", async () => {
  const { deploy, settled } = setUp();
  await deploy({ rate: hourly(9) });
  const canary = await deploy({ rate: hourly(9), concurrency: 2 });
  expect(await settled()).toBe(2);
  await canary.close();
  expect(await settled()).toBeUndefined();
});

it("workers that declare nothing neither delay a change nor remove a limit", async () => {
  const { world, deploy, settled } = setUp();
  world.worker("mail", () => {});
  await deploy(undefined);
  await (await deploy({ concurrency: 9 })).close();
  await (await deploy({ concurrency: 2 })).close();
  expect(await settled()).toBe(2);
});

it("a worker with other limits delays a change until it has been silent for ten heartbeats", async () => {
  const { world, deploy, settled, list } = setUp();
  await (await deploy({ concurrency: 9 })).close();
  await list({ limits: "other" });
  await deploy({ concurrency: 2 });
  expect(await settled()).toBe(9);
  await world.advance("8m");
  expect(await settled()).toBe(2);
});

it.each([1, 50, null])("a concurrency of %s that is set by hand stays until it is handed back", async (byHand) => {
  const { queue, deploy, settled, warnings } = setUp();
  await (await deploy({ concurrency: 9, rate: hourly(9) })).close();
  await queue.setLimits({ concurrency: byHand });
  for (const max of [9, 2, 9, 5]) {
    const worker = await deploy({ concurrency: max, rate: hourly(max) });
    expect(await settled()).toBe(byHand ?? undefined);
    expect((await queue.limits()).rate?.max).toBe(max);
    await worker.close();
  }
  expect(warnings().at(-1)).toContain(`"concurrency" is ${byHand ?? "unset"} instead of 5.`);
  await queue.setLimits({ concurrency: 5 });
  await deploy({ concurrency: 3 });
  expect(await settled()).toBe(3);
});

it("a limit that was set by hand outlasts its deletion from the definition", async () => {
  const { queue, deploy, settled } = setUp();
  await (await deploy({ concurrency: 9 })).close();
  await queue.setLimits({ concurrency: 1 });
  await deploy({});
  expect(await settled()).toBe(1);
});

it.each([FIRST, SECOND])(
  "of two releases that start at once, the limits of the one that stays remain: %#",
  async (kept) => {
    const { world, queue, deploy, settled } = setUp();
    const [, canary] = await Promise.all([deploy(kept), deploy(kept === FIRST ? SECOND : FIRST)]);
    await canary.close();
    await settled();
    await world.queue("other").setLimits(kept);
    expect(await queue.limits()).toEqual(await world.queue("other").limits());
  },
);

it.each(["LIMITS", "GDEFAULTS", "GRATE"] as const)(
  "a worker that stops at its %s leaves no limit that a rollback misses",
  async (command) => {
    const { world, queue, deploy } = setUp();
    world.faults.rejectNext({ command, code: "permission" });
    await expect((await deploy(FIRST)).waitUntilReady()).rejects.toMatchObject({ code: "permission" });
    await deploy({});
    expect(await queue.limits()).toEqual(await world.queue("other").limits());
  },
);

it("a worker names the stored limits that nobody declares, but not those of another release", async () => {
  const { queue, deploy, warnings } = setUp();
  await deploy({ maxWaiting: 5 });
  await queue.setLimits({ concurrency: 1, names: { send: hourly(2) } });
  await deploy({});
  const limits = '"concurrency" is 1; "names.send" is 2 per 3600000 ms (window).';
  expect(warnings()).toEqual([expect.stringContaining(`no definition declares: ${limits}`)]);
});

it("a definition without limits names those of an earlier one, once its last worker has gone", async () => {
  const { world, queue, deploy, warnings } = setUp();
  const old = await deploy({ concurrency: 9, maxWaiting: 5 });
  await queue.setLimits({ maxWaiting: null });
  await deploy(undefined);
  await world.advance("11m");
  expect(warnings()).toEqual([]);
  await old.close();
  await world.advance("21m");
  expect(warnings()).toEqual([expect.stringContaining('no running worker declares: "concurrency" is 9. To remove')]);
});

it("a definition without limits says nothing of those that a deploy script has set", async () => {
  const { world, queue, deploy, warnings } = setUp();
  await queue.setLimits({ concurrency: 1 });
  await deploy(undefined);
  await world.advance("11m");
  expect(warnings()).toEqual([]);
});

it("old workers do not undo a deploy script that has run ahead of the new ones", async () => {
  const { queue, deploy, settled } = setUp();
  await deploy({ concurrency: 9 });
  await queue.setLimits({ concurrency: 2, rate: hourly(2) });
  expect(await settled()).toBe(2);
  expect((await queue.limits()).rate?.max).toBe(2);
});

it.each([
  { stored: 9, expected: 2 },
  { stored: 4, expected: 4 },
])("a limit of $stored without a record is $expected after deploys of 9 and 2", async ({ stored, expected }) => {
  const { queue, deploy, settled } = setUp();
  await queue.setLimits({ concurrency: stored });
  await (await deploy({ concurrency: 9 })).close();
  await deploy({ concurrency: 2 });
  expect(await settled()).toBe(expected);
});

it.each(["not JSON", "null", '{"rate":{"max":0}}'])("a record of %s is replaced", async (damaged) => {
  const { world, deploy, settled } = setUp();
  await world.connection.command(["HSET", META, "declared", damaged]);
  await deploy({ concurrency: 2 });
  expect(await settled()).toBe(2);
  expect(await world.connection.command(["HGET", META, "declared"])).toBe('{"concurrency":2}');
});

it("a worker starts on a server that is too full for a change, and makes it later", async () => {
  const { world, queue, deploy, settled } = setUp();
  await (await deploy({ concurrency: 9 })).close();
  world.faults.rejectNext({ command: "LIMITS", code: "out_of_memory" });
  const worker = await deploy({ concurrency: 2 });
  expect([worker.isRunning(), (await queue.limits()).concurrency]).toEqual([true, 9]);
  expect(await settled()).toBe(2);
});

it("a worker that may not make a change says so, and does not try again", async () => {
  const { world, deploy, settled, warnings } = setUp();
  await (await deploy({ concurrency: 9 })).close();
  world.faults.rejectNext({ command: "LIMITS", code: "permission" });
  const worker = await deploy({ concurrency: 2 });
  expect([await settled(), worker.isRunning()]).toEqual([9, true]);
  expect(warnings()).toEqual([expect.stringContaining('"concurrency" is 9 instead of 2')]);
});

it("an outage in the middle of a deploy does not end the disagreement", async () => {
  const { world, deploy, settled } = setUp();
  await deploy({ concurrency: 9 });
  await deploy({ concurrency: 2 });
  const act = vi.spyOn(world.connection, "act");
  world.faults.outage("10m");
  await world.advance("10m");
  expect(await settled()).toBe(9);
  expect(act.mock.calls.filter(([command]) => command === "LIMITS")).toEqual([]);
});

it("a worker whose limits are applied only reads the record, once a minute", async () => {
  const { world, deploy } = setUp();
  await deploy(FIRST);
  const command = vi.spyOn(world.connection, "command");
  await world.advance("10m");
  const sent = command.mock.calls.map(([parts]) => parts).filter((parts) => parts[1] === META);
  expect(new Set(sent.map(String))).toEqual(new Set([`HGET,${META},declared`]));
  expect(sent.length).toBeLessThanOrEqual(10);
});

it("obliterate leaves the declared limits of running workers, and nothing once they have closed", async () => {
  const { world, queue, deploy } = setUp();
  const worker = await deploy(SECOND);
  const declared = await queue.limits();
  await queue.setLimits({ concurrency: 50 });
  await queue.obliterate({ force: true });
  expect(await queue.limits()).toEqual(declared);
  await worker.close();
  await queue.obliterate({ force: true });
  expect(await world.connection.command(["EXISTS", META])).toBe(0);
});

it("obliterate leaves no limit of a killed worker, whose entry no other worker has removed", async () => {
  const { world, queue, deploy, list } = setUp();
  await (await deploy({ concurrency: 9 })).close();
  await list({ limits: "other" });
  await world.advance("11m");
  await queue.obliterate({ force: true });
  expect((await queue.limits()).concurrency).toBeUndefined();
});

it("an imported queue still knows which limits were set by hand", async () => {
  const [source, target] = [setUp(), setUp()];
  await (await source.deploy({ concurrency: 9, rate: hourly(9) })).close();
  await source.queue.setLimits({ concurrency: 1 });
  await source.queue.add("send", {});
  await copyQueues(source.world.connection, target.world.connection);
  await target.deploy({ concurrency: 2, rate: hourly(2) });
  expect(await target.queue.limits()).toMatchObject({ concurrency: 1, rate: { max: 2 } });
});
