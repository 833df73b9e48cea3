/** A full ring and its overflow hold every servable lane under random changes, and serve them in order. */

import { expect, it } from "vitest";
import { Jobs } from "../../../src/features/command/job-commands.ts";
import { Lanes } from "../../../src/features/command/lane-commands.ts";
import { QueueCore } from "../../../src/features/queue/queue.ts";
import { createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";

const RING = "emq:{q}:ring";
const REST = "emq:{q}:rest";
const FULL = 1024;
const NAMES = Array.from({ length: 1400 }, (_, n) => `l${n}`);

async function setUp(depth: number) {
  const ports = createTestPorts();
  const engine = new EmbeddedEngine({ ports });
  const queue = new QueueCore("q", { engine, release: async () => {} });
  const [jobs, lanes] = [new Jobs(engine), new Lanes(engine)];
  const rows = Array.from({ length: depth }, () => NAMES).flat();
  const added = await queue.addBulk(rows.map((lane) => ({ name: "job", data: 1, opts: { lane } })));
  /** Claims jobs and ends them with `op`. Returns their lanes. */
  const turn = async (want: number, op: "c" | "g" = "c") => {
    const claimed = (await jobs.turn("q", { worker: "w", leaseMs: 60_000, want })).jobs;
    const settlements = claimed.map(({ id, token }) => ({ op, id, token, ms: 5 }));
    await jobs.turn("q", { worker: "w", leaseMs: 60_000, want: 0, settlements });
    return claimed.map(({ lane }) => lane);
  };
  const other = new QueueCore("other", { engine, release: async () => {} });
  /** Appends to the list whatever its length, as older scripts do. */
  const enqueue = async (lane: string) =>
    lanes.enqueue("q", lane, { id: (await other.add("job", 1)).id, payload: "1" });
  const ring = async () => (await engine.command(["LRANGE", RING, "0", "-1"])) as string[];
  const overflow = async () => (await engine.command(["ZRANGE", REST, "-inf", "-1", "BYSCORE"])) as string[];
  return { ports, engine, queue, jobs, lanes, added, turn, enqueue, ring, overflow };
}

it.each([
  { name: "current clients", hasOlderClient: false, fairness: "jobs" },
  { name: "slot fairness", hasOlderClient: false, fairness: "slots" },
  { name: "an older client", hasOlderClient: true, fairness: "jobs" },
] as const)("every servable lane is in rotation once with $name", async ({ hasOlderClient, fairness }) => {
  const { ports, engine, queue, jobs, lanes, added, turn, enqueue, ring, overflow } = await setUp(2);
  const pick = <Item>(items: readonly Item[]) => items[Math.floor(ports.random() * items.length)]!;
  await queue.setLimits({ fairness, lanes: { concurrency: 2 } });
  const steps: ((lane: string) => Promise<unknown>)[] = [
    (lane) => queue.add("job", 1, { lane }),
    (lane) => queue.lane(lane).drain(),
    (lane) => queue.lane(lane).pause(),
    (lane) => queue.lane(lane).resume(),
    (lane) => queue.lane(lane).limit(pick([1, null, false])),
    (lane) => queue.lane(lane).rate(pick([{ max: 1, duration: "50ms" }, null])),
    () => jobs.removeJob("q", pick(added).id),
    () => lanes.claim("q", 60_000),
    () => turn(3),
    () => turn(3, "g"),
    () => ports.clock.advance(3),
  ];
  if (hasOlderClient) {
    steps.push((lane) => engine.act("GPAUSE", ["emq:{q}:paused", RING], [lane]));
    steps.push((lane) => enqueue(`new-${lane}`));
  }
  for (let count = 0; count < 1200; count++) await pick(steps)(pick(NAMES));

  const counts = [...(await lanes.counts("q", NAMES.slice(0, 700))), ...(await lanes.counts("q", NAMES.slice(700)))];
  const servable = counts
    .filter((it) => it.depth > 0 && !it.isPaused && it.rateLimitedMs === 0 && it.active < (it.limit ?? 99))
    .map(({ lane }) => lane);
  const [onRing, behind] = [await ring(), await overflow()];
  const rotation = [...onRing, ...behind];
  expect(behind.length).toBeGreaterThan(0);
  expect(new Set(rotation).size).toBe(rotation.length);
  expect(servable.filter((lane) => !rotation.includes(lane))).toEqual([]);
  expect(onRing.filter((lane) => NAMES.includes(lane) && !servable.includes(lane))).toEqual([]);
  if (!hasOlderClient) expect(onRing).toHaveLength(FULL);
  expect((await queue.doctor()).findings).toEqual([]);
  await queue.drain({ lanes: true });
  expect([await ring(), await overflow()]).toEqual([[], []]);
});

it.each(["jobs", "slots"] as const)("each lane gets one turn per round with fairness by %s", async (fairness) => {
  const { queue, turn } = await setUp(2);
  await queue.setLimits({ fairness });
  const served = [];
  while (served.length < 2 * NAMES.length) served.push(...(await turn(40)));
  expect(served).toEqual([...NAMES, ...NAMES]);
});

it("lanes in the overflow are listed and explained as waiting for their turn", async () => {
  const { queue, lanes, added } = await setUp(1);
  const listed = [];
  let cursor: string | undefined;
  do {
    const page = await queue.lanes({ cursor, limit: 300 });
    listed.push(...page.lanes.map(({ lane, rateLimitedMs }) => [lane, rateLimitedMs]));
    cursor = page.cursor;
  } while (cursor !== undefined);
  expect(listed).toEqual(NAMES.map((lane) => [lane, 0]));
  expect(await lanes.ringPosition("q", "l1300")).toBe(1300);
  expect(JSON.stringify(await queue.explain(added[1300]!.id))).not.toMatch(/rate/i);
});

it("a lane keeps its place in the overflow when rate limits change", async () => {
  const { queue, overflow } = await setUp(1);
  await queue.lane("l1100").rate({ max: 5, duration: 1000 });
  await queue.setLimits({ lanes: { rate: { max: 5, duration: 1000 } } });
  expect(await overflow()).toEqual(NAMES.slice(FULL));
});

it("a full ring does not report its overflow as due", async () => {
  const { jobs } = await setUp(1);
  expect(await jobs.turn("q", { worker: "w", leaseMs: 60_000, want: 1 })).toMatchObject({ dueMs: undefined });
});

it("claims refill a ring that was left empty, past outdated entries", async () => {
  const { engine, turn } = await setUp(1);
  for (const lane of NAMES.slice(0, 1399)) await engine.act("GPAUSE", ["emq:{q}:paused", RING], [lane]);
  const served = [];
  for (let count = 0; count < 3; count++) served.push(...(await turn(5)));
  expect(served).toEqual(["l1399"]);
});

it("claims shorten a long list, and older producers cannot starve the overflow", async () => {
  const { ports, turn, enqueue, ring, overflow } = await setUp(1);
  for (let count = 0; count < 100; count++) await enqueue(`early${count}`);
  for (let count = 0; count < 100; count++) {
    await turn(1);
    await enqueue(`late${count}`);
    await ports.clock.advance(1);
  }
  expect(await overflow()).toEqual(NAMES.slice(FULL + 50));
  for (let count = 0; count < 14; count++) await turn(40);
  expect(await ring()).toHaveLength(FULL);
});

it.each(["jobs", "slots"] as const)("a worker finds its job behind lanes for others, by %s", async (fairness) => {
  const { engine, queue } = await setUp(1);
  await queue.setLimits({ fairness });
  const { id } = await queue.add("rare", 1, { lane: "last" });
  const keys = ["pending", "active", "schedule", "wake", ""].map((type) => `emq:{q}:${type}`);
  const turn = (name: string, want: string) =>
    engine.act("TURN", keys, [name, "60000", want, "w", "1", "1000", "1", `["${name}"]`]);
  await turn("job", "0");
  const replies = [];
  for (let count = 0; count < 15; count++) replies.push(await turn("rare", "1"));
  expect(JSON.stringify(replies).match(/JOB\w+/g)).toEqual([id]);
});

it("drain reaches the overflow behind outdated entries", async () => {
  const { engine, queue } = await setUp(1);
  for (const lane of NAMES.slice(0, 1300)) await engine.command(["DEL", `emq:{q}:g:${lane}:pending`]);
  expect(await queue.drain({ lanes: true })).toBe(100);
  expect(await queue.getJobCounts("lanes")).toEqual({ lanes: 0 });
});

it("drain removes the delayed jobs of more ordered lanes than one page lists", async () => {
  const { queue } = await setUp(0);
  await queue.setLimits({ lanes: { ordered: true } });
  await queue.addBulk(NAMES.map((lane) => ({ name: "job", data: 1, opts: { lane, delay: 60_000 } })));
  expect(await queue.drain({ scheduled: true, lanes: false })).toBe(NAMES.length);
});

it("an add leaves an empty lane in its cooldown beside an overflow", async () => {
  const { ports, engine, queue, overflow } = await setUp(1);
  await engine.command(["ZADD", REST, String(ports.clock.now() + 1000), "cooling"]);
  for (const lane of ["cooling", "new"]) await queue.add("job", 1, { lane });
  expect(await overflow()).toEqual([...NAMES.slice(FULL), "new"]);
});
