/** Released names work like the names that replaced them. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { workerSettings } from "../../../../src/features/worker/worker-options.ts";
import {
  createMinter,
  FINDINGS,
  FlowPump,
  FlowRelay,
  Flows,
  GiveBackError,
  Lanes,
  RequeueError,
  StreamGroup,
} from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

function setup() {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  return { world, queue: world.queue("mail") };
}

describe.each([
  { current: "prefetch", released: "lookAhead", value: 7, bad: -1 },
  { current: "heartbeatInterval", released: "beat", value: "3s", bad: null },
  { current: "flowRelay", released: "pump", value: false, bad: "no" },
])("the worker option $current", ({ current, released, value, bad }) => {
  it(`has the same effect as ${released}`, () => {
    const { connection } = setup().world;
    const settings = workerSettings({ [current]: value }, connection);
    expect(settings).toEqual(workerSettings({ [released]: value }, connection));
    expect(settings).not.toEqual(workerSettings({}, connection));
  });

  it.each([current, released])("is reported as %s if it was given so", (option) => {
    const { connection } = setup().world;
    const error = expect.objectContaining({ code: "invalid_option", details: expect.objectContaining({ option }) });
    expect(() => workerSettings({ [option]: bad }, connection)).toThrow(error);
  });
});

it.each(["algorithm", "way"])("a copy of a stored rate can be changed through %s", async (option) => {
  const { queue } = setup();
  await queue.setLimits({ rate: { max: 5, duration: "1s", algorithm: "sliding" } });
  const { rate } = await queue.limits();
  expect(rate).toEqual({ max: 5, duration: 1000, way: "sliding" });
  await queue.setLimits({ rate: { ...rate!, [option]: "window" } });
  expect((await queue.limits()).rate?.algorithm).toBe("window");
});

it("counts accept state names, and all counts still add up", async () => {
  const { queue } = setup();
  await queue.add("later", {}, { delay: "1h" });
  const counts = await queue.getJobCounts("scheduled", "awaiting_children", "schedule");
  expect(counts).toEqual({ scheduled: 1, awaiting_children: 0, schedule: 1 });
  const all = await queue.getJobCounts();
  expect(all.scheduled).toBe(1);
  expect(Object.values(all).filter(Boolean)).toEqual([1]);
});

it.each([RequeueError, GiveBackError])("throwing %o reruns the job without a failure", async (Requeue) => {
  const { world, queue } = setup();
  const failures: number[] = [];
  world.worker("mail", (job) => {
    if (failures.push(job.failures) === 1) throw new Requeue();
  });
  await queue.add("welcome", {}, { attempts: 1 });
  await world.drain();
  expect(failures).toEqual([0, 0]);
  expect(new Requeue().name).toBe(Requeue.name);
});

it("the released fault methods inject faults", async () => {
  const { world, queue } = setup();
  world.faults.refuseNext({ verb: "ADMIT", code: "out_of_memory" });
  await expect(queue.add("rejected", {})).rejects.toMatchObject({ code: "out_of_memory" });
  world.faults.loseNextAnswer({ verb: "ADMIT" });
  await expect(queue.add("stored", {})).rejects.toMatchObject({ code: "disconnected" });
  expect(await queue.getJobCounts("pending")).toEqual({ pending: 1 });
});

it("FlowPump and createMinter remain", async () => {
  const relay = new FlowPump(["mail"], { connection: setup().world.connection, beat: "5s" });
  expect(relay).toBeInstanceOf(FlowRelay);
  await relay.close();
  expect(createMinter({ node: 1, clock: () => Date.UTC(2026, 0) })("JOB")).toMatch(/^JOB\w{11}$/);
});

it("every finding code has its repair under both names", () => {
  expect(FINDINGS["key-known"].repair).toBe("delete the key");
  for (const { repair, mend } of Object.values(FINDINGS)) expect(mend).toBe(repair);
});

it.each(["substituteId", "stands"])("Flows.expect sends a child's %s", async (name) => {
  const { connection } = setup().world;
  const generateId = createMinter({ node: 1, clock: () => connection.ports.clock.now() });
  const [parent, id, substitute] = [generateId("JOB"), generateId("JOB"), generateId("JOB")];
  const act = vi.spyOn(connection, "act");
  await new Flows(connection).expect("mail", parent, [{ id, queue: "", policy: "fp", key: "", [name]: substitute }]);
  expect(act).toHaveBeenCalledWith("EXPECT", expect.anything(), [parent, "", id, "", "fp", substitute, ""]);
});

/** Asserts that each current name has the value of its released name, and that only the released one is serialised. */
function expectAliases(result: object | undefined, aliases: Readonly<Record<string, string>>): void {
  const json = JSON.parse(JSON.stringify(result)) as Record<string, unknown>;
  for (const [current, released] of Object.entries(aliases)) {
    expect(json[released], released).toBeGreaterThan(0);
    expect(result).toHaveProperty(current, json[released]);
    expect(Object.keys(json)).not.toContain(current);
  }
}

it("worker lists, health and explanations have their times under both names", async () => {
  const { world, queue } = setup();
  const worker = world.worker("mail", () => {});
  const { id } = await queue.add("later", {}, { delay: "1h" });
  await world.ports.clock.advance(60_000);
  expectAliases((await queue.workers())[0], { lastSeenAt: "askedAt", heartbeatInterval: "beatMs" });
  expectAliases(worker.health(), { lastRequestAt: "lastAskedAt", lastReplyAt: "lastAnsweredAt" });
  expectAliases(await queue.explain(id), { explainedAt: "askedAt" });
});

it("queues and lanes report a rate limit under both names", async () => {
  const { world, queue } = setup();
  const rate = { max: 1, duration: "1h" } as const;
  await queue.setLimits({ rate });
  await queue.lane("a").rate(rate);
  for (const name of ["first", "second"]) await queue.add(name, {}, { lane: "a" });
  world.worker("mail", () => {});
  await world.ports.clock.advance(1000);
  expectAliases(await queue.limits(), { rateLimitedUntil: "restsUntil" });
  const lane = queue.lane("a");
  const listed: object[] = await queue.topLanes();
  for (let page = await queue.lanes(); ; page = await queue.lanes({ cursor: page.cursor })) {
    listed.push(...page.lanes);
    if (page.cursor === undefined) break;
  }
  expect(listed).toHaveLength(2);
  for (const counts of [await lane.counts(), await lane.status(), ...listed]) {
    expectAliases(counts, { rateLimitedMs: "restMs" });
  }
});

it("Lanes.turnsAway returns the ring position", async () => {
  const { world, queue } = setup();
  for (const lane of ["a", "b"]) await queue.add("welcome", {}, { lane });
  expect(await new Lanes(world.connection).turnsAway("mail", "b")).toBe(1);
});

it("StreamGroup.bury copies a record to the dead stream", async () => {
  const { connection } = setup().world;
  const group = new StreamGroup(connection, { queue: "mail", stream: "s", group: "g", consumer: "c" });
  const key = "emq:{mail}:stream:s.dead";
  await group.bury({ entryId: "1-0", id: undefined, fields: { n: "1" } } as never, { key, keep: 10, why: [] });
  expect(await connection.command(["XLEN", key])).toBe(1);
});
