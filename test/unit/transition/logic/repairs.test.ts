/** `REPAIR` fixes damaged jobs, lanes and keys, and leaves unusual but valid ones alone. */

import { expect, it } from "vitest";
import { A, B, C, D, E, manyIds, NEVER, START, type Value } from "../raw-queue.ts";
import { useStoreScene } from "../store-scene.ts";

const q = useStoreScene();

const repair = (subject: string, name: string, ...more: string[]) =>
  q.act("REPAIR", { subject, name, mode: "keep", more });
/** Writes the hash of job A, without listing it anywhere. */
const write = (...fields: Value[]) => q.command("HSET", `job:${A}`, "payload", "data", "attempts", 1, ...fields);

it.each([
  ["active", "active"],
  ["schedule", "scheduled"],
  ["dead", "dead"],
  ["completed", "completed"],
  ["awaiting", "awaiting_children"],
])("a job without a state in the set %s becomes %s, and keeps its score", async (key, state) => {
  await write("finished_at", 77);
  await q.command("SET", `job:${A}:dependencies`, 1);
  await q.command("ZADD", key, 77, A);
  expect(await repair("job", A)).toBe(1);
  expect(await q.state(A)).toEqual(state);
  expect(await q.score(key, A)).toBe(77);
  expect(await repair("job", A)).toBe(0);
});

it.each([
  ["dead", 0, 0],
  ["dead", 5, 77],
  ["completed", 0, 77],
])("a %s job with the score %i ends up with %i, and keeps its age limit", async (state, before, after) => {
  await write("state", state, "finished_at", 77);
  await q.command("ZADD", state, before, A);
  await q.command("ZADD", "expiry", 99, A);
  await repair("job", A);
  expect(await q.score(state, A)).toEqual(after);
  expect(await q.members("expiry")).toEqual([A]);
});

it.each([
  [["priority", 4], 4],
  [["priority", 4, "held", 1], -1],
])("a waiting job of a lane leaves every other place, and returns with %j at score %i", async (fields, score) => {
  const strays = ["pending", "expiry", "g:other:pending"];
  await write("state", "pending", "group", "acme", ...fields);
  for (const key of strays) await q.command("ZADD", key, 0, A);
  await q.act("REPAIR", { subject: "job", name: A, lane: "other", mode: "keep" });
  for (const key of strays) expect(await q.members(key)).toEqual([]);
  expect(await q.score("g:acme:pending", A)).toEqual(score);
  expect(await q.list("ring")).toEqual(["acme"]);
  expect(await q.act("REPAIR", { subject: "job", name: A, lane: "acme", mode: "keep" })).toBe(0);
});

it("a job that has not begun loses the head of its lane", async () => {
  await q.add(A, "pg", 4, "acme");
  await q.command("ZADD", "g:acme:pending", -1, A);
  expect(await repair("job", A)).toBe(1);
  expect(await q.score("g:acme:pending", A)).toBe(4);
});

it("an active job leaves its lane's waiting set, and keeps its owner", async () => {
  await q.active(A, "g", "acme");
  await q.command("ZADD", "g:acme:pending", 0, A);
  expect(await repair("job", A)).toBe(1);
  expect(await q.members("g:acme:pending")).toEqual([]);
  expect(await q.field(A, "owner")).toBe("w1");
});

it.each([
  ["pf", [4, 1]],
  ["pgf", [4, "acme", 1]],
])("a LIFO job with the letters %s needs no repair", async (shape, values) => {
  await q.add(A, shape, ...values);
  expect(await repair("job", A)).toBe(0);
});

it("a waiting parent keeps its timeout, and counts only its open children", async () => {
  await q.active(A);
  await q.act("EXPECT", {
    id: A,
    token: 1,
    rest: [
      [B, "fp"],
      [C, "id"],
      [D, "rm"],
      [E, "fp"],
    ].flatMap(([id = "", policy = ""]) => [id, "", policy, "", ""]),
  });
  await q.act("PARK", { id: A, token: 1, timeout_ms: 800 });
  await q.act("FDELIVER", { child_id: B, result: 7, parent_id: A });
  for (const id of [C, D]) await q.act("FFAIL", { child_id: id, error: "boom", policy: "id", parent_id: A });
  expect(await repair("job", A)).toBe(0);
  await q.command("SET", `job:${A}:dependencies`, 0);
  expect(await repair("job", A)).toBe(1);
  expect(await q.command("GET", `job:${A}:dependencies`)).toBe("1");
  expect(await q.score("schedule", A)).toBe(START + 800);
});

it.each([
  ["wait", "0", true],
  ["owner", "", true],
  ["cost", "1", true],
  ["owner", "w1", false],
  ["cost", "0", false],
  ["stalled", "0", false],
  ["deferred", "x", false],
  ["due", "x", false],
  ["priority", "0", false],
  ["group", "", false],
])("a pending job's field %s = '%s' is kept: %s", async (name, value, isKept) => {
  await q.add(A);
  await write(name, value);
  await repair("job", A);
  expect(await q.field(A, name)).toEqual(isKept ? value : null);
});

it("named fields go only with `destroy`, and never the initial ones", async () => {
  await q.add(A);
  await write("odd", 1);
  expect(await repair("job", A, "odd")).toBe(0);
  await q.act("REPAIR", { subject: "job", name: A, mode: "destroy", more: ["odd", "state", "attempts", "payload"] });
  expect(await q.hash(`job:${A}`)).toEqual({ state: "pending", attempts: "1", payload: "data" });
});

it.each([
  ["pending", 90, 70],
  ["scheduled", 90, 70],
  ["awaiting_children", 90, 70],
  ["pending", 50, 50],
  ["active", 90, 90],
])("a %s job that expires at 70 and is listed at %i is then listed at %i", async (state, before, after) => {
  await write("state", state, "expires", 70);
  await q.command("SET", `job:${A}:dependencies`, 1);
  await q.command("ZADD", "ttl", before, A);
  await repair("job", A);
  expect(await q.score("ttl", A)).toEqual(after);
});

it("a job gets its lost tag entries back", async () => {
  await q.add(A, "y", "red\0");
  await q.command("DEL", "gindex:tags");
  expect(await repair("job", A)).toBe(1);
  expect(await q.members("gindex:tags")).toEqual([`red\0${A}`]);
});

it("destroying a job without a payload takes it out of both lanes", async () => {
  await q.add(A, "g", "acme");
  await q.command("HDEL", `job:${A}`, "payload");
  await q.command("ZADD", "g:other:pending", 0, A);
  expect(await repair("job", A)).toBe(2);
  await q.act("REPAIR", { subject: "job", name: A, lane: "other", mode: "destroy" });
  expect(await q.members("g:acme:pending")).toEqual([]);
  expect(await q.members("g:other:pending")).toEqual([]);
});

it("a lane counts its own leases and scheduled holders only", async () => {
  await q.active(A, "g", "acme");
  await q.active(B, "g", "other");
  await q.add(C, "gi", "acme", 50);
  await q.add(D, "gi", "acme", 50);
  await q.add(E, "gi", "other", 50);
  for (const id of [A, C, E]) await q.command("HSET", `job:${id}`, "held", 1);
  await q.command("ZADD", "active", 1, D);
  await repair("lane", "acme", A, C, D, E);
  expect(await q.command("HGET", "gactive", "acme")).toBe("2");
});

it("a lane keeps its count when there are too many leases to examine", async () => {
  await q.command("ZADD", "active", ...manyIds(1001).flatMap((id) => [1, id]));
  await q.command("HSET", "gactive", "acme", 3);
  expect(await repair("lane", "acme")).toBe(0);
  expect(await q.command("HGET", "gactive", "acme")).toBe("3");
});

it("a busy ordered lane gets its limit of 1 back, and stays off the ring", async () => {
  await q.act("GORDER", { group: "acme", mode: "on" });
  await q.active(A, "g", "acme");
  await q.add(B, "g", "acme");
  await q.command("HSET", "glimit", "acme", 5);
  await repair("lane", "acme");
  expect(await q.command("HGET", "glimit", "acme")).toBe("1");
  expect(await q.list("ring")).toEqual([]);
});

it.each([
  ["its own rate", [], () => q.act("GRATE", { group: "acme", max: 1, duration: 900, way: "window", burst: 0 })],
  [
    "a default rate",
    [],
    () =>
      q.act("GDEFAULTS", {
        concurrency: 0,
        ordered: 0,
        max: 1,
        duration: 900,
        way: "window",
        burst: 0,
        lane_max_waiting: 0,
        max_waiting: 0,
        fairness: "same",
      }),
  ],
  ["a back-off", [], () => q.command("ZADD", "gbackoff", START + 900, "acme")],
  ["a pause", [], () => q.act("GPAUSE", { group: "acme" })],
  ["only a concurrency limit", ["acme"], () => q.act("GLIMIT", { group: "acme", limit: 2 })],
])("a lane in cooldown with %s leaves the ring at %j", async (_, ring, prepare) => {
  await prepare();
  await q.add(A, "g", "acme");
  await q.command("DEL", "ring");
  await q.command("ZADD", "rest", START + 900, "acme");
  await repair("lane", "acme");
  expect(await q.list("ring")).toEqual(ring);
});

it.each([
  ["credit", "-3", 0],
  ["passed", "3", 0],
  ["credit", "x", 1],
  ["passed", "-3", 1],
  ["share", "x", 1],
])("a cursor with %s = %s is reset: %i", async (name, value, reply) => {
  await q.command("HSET", "cursor", name, value);
  expect(await repair("cursor", "")).toEqual(reply);
});

it.each(["concurrency", "max", "duration", "burst", "keep_n", "keep_ms"])(
  "the setting %s is deleted only if it is malformed, and only with `destroy`",
  async (name) => {
    await q.command("HSET", "meta", name, 0);
    expect(await q.act("REPAIR", { subject: "setting", name, mode: "destroy" })).toBe(0);
    await q.command("HSET", "meta", name, "x");
    expect(await repair("setting", name)).toBe(2);
    await q.act("REPAIR", { subject: "setting", name, mode: "destroy" });
    expect(await q.hash("meta")).toEqual({});
  },
);

it("a name that expires may outlast its job", async () => {
  await q.command("SET", "de:once", A, "PX", 900);
  expect(await repair("dedup", "once")).toBe(0);
});

it.each(["repeat", "cron"])(
  "a %s scheduler keeps a valid time, and is recomputed after an invalid one",
  async (kind) => {
    await q.command("HSET", `${kind}:sync`, "template", "");
    await q.command("ZADD", kind, NEVER, "sync");
    expect(await q.act("REPAIR", { subject: "repeat", name: "sync", lane: kind, mode: "keep" })).toBe(0);
    await q.command("ZADD", kind, 1.5, "sync");
    expect(await q.act("REPAIR", { subject: "repeat", name: "sync", lane: kind, mode: "keep" })).toBe(1);
    expect(await q.score(kind, "sync")).toBe(0);
  },
);

it.each(["paused", "concurrency"])("a queue with the setting %s needs no wake-up signal", async (name) => {
  await q.active(A);
  await q.add(B);
  await q.command("HSET", "meta", name, 1);
  await q.command("DEL", "wake");
  expect(await repair("wake", "")).toBe(0);
});

it("one examination counts the children of parents up to 1000 in all", async () => {
  for (const id of [A, B])
    await q.act("HOLD", {
      n: 501,
      id,
      rest: ["", "", "", ...manyIds(501).flatMap((child) => ["c", child, "", "fp", ""])],
    });
  const [, , , jobs] = await q.act<unknown[][][]>("EXAMINE", { count: 0, id: [A, B] });
  expect(jobs?.map((job) => job[5])).toEqual([
    ["501", 501, 501],
    ["501", -1, 501],
  ]);
});
