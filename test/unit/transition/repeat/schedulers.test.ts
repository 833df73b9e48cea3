/** Updates, pauses and occurrences of a scheduler, combined with its options (spec/repeat). */

import { expect, it } from "vitest";
import { A, B, C, D, manyIds, NEVER, START, type Value } from "../raw-queue.ts";
import { useStoreScene } from "../store-scene.ts";

const q = useStoreScene();

/** Upserts the scheduler `sync`, which fires every second. */
const upsert = (firstAt: number, ...pairs: Value[]) =>
  q.act("REPEAT", { name: "sync", mode: "amend", every_ms: 1000, template: "data", first_at: firstAt, rest: pairs });
const next = () => q.score("repeat", "sync");
const record = () => q.hash("repeat:sync");

it("an occurrence has every job option, and is due after its slot, jitter and delay", async () => {
  const options = {
    name: "mail",
    priority: "4",
    group: "acme",
    opts: '{"attempts":2}',
    due_in: "300",
    dedup: "once",
    mode: "replace",
    dedup_ms: "6000",
    max_wait_ms: "7000",
    lane_limit: "5",
    expire_ms: "8000",
    cost: "3",
    lifo: "1",
    deadline_ms: "9000",
    tags: "red\0",
  };
  await upsert(START - 10, ...Object.entries(options).flat());
  expect(await q.act("FIRE", { name: "sync", id: A, due_at: START - 10, rev: 0, slot: START - 10, delay_ms: 50 })).toBe(
    1,
  );
  expect(await q.hash(`job:${A}`)).toMatchObject({
    name: "mail",
    priority: "4",
    group: "acme",
    opts: `{"repeat":"sync","slot":${START - 10},"attempts":2}`,
    cost: "3",
    lifo: "1",
    deadline_ms: "9000",
    tags: "red\0",
    latest: String(START + 7000),
    expires: String(START + 8340),
  });
  expect(await q.score("schedule", A)).toBe(START + 340);
  expect(await q.command("PTTL", "de:once")).toBe(6000);
  expect(await q.command("HGET", "glimit", "acme")).toBe("5");
});

it("empty options and a quoted name still give valid JSON", async () => {
  await q.act("REPEAT", { name: 'a"b', mode: "create", every_ms: 1000, first_at: START, rest: ["opts", "{}"] });
  await q.act("FIRENOW", { name: 'a"b', id: A });
  expect(await q.field(A, "opts")).toEqual(JSON.stringify({ repeat: 'a"b', slot: START }));
});

it.each([
  ["name", "mail"],
  ["cost", 3],
  ["lifo", 1],
  ["deadline_ms", 90],
  ["tags", "red\0"],
  ["policy", "p"],
  ["limit", 5],
  ["until", START + 100],
])("adding and dropping only %s are both updates that keep the next occurrence", async (word, value) => {
  await upsert(START + 100);
  expect(await upsert(START + 700, word, value)).toBe(2);
  expect(await upsert(START + 700, word, value)).toBe(0);
  expect(await upsert(START + 700)).toBe(2);
  expect(await q.command("HGET", "repeat:sync", word)).toBeNull();
  expect(await next()).toBe(START + 100);
  expect(await record()).toMatchObject({ rev: String(START + 2) });
});

it.each([
  ["priority", "x"],
  ["due_in", "x"],
  ["expire_ms", "x"],
  ["cost", 0],
  ["lifo", 2],
  ["deadline_ms", "x"],
  ["tags", "red"],
  ["limit", 0],
  ["opts", "{"],
  ["overlap", "allow skip"],
])("a scheduler is refused with an invalid %s", async (word, value) => {
  const upserting = q.actMalformed("REPEAT", "sync", "amend", 1000, "data", START, word, value);
  await expect(upserting).rejects.toThrow("bad argument");
});

it.each([
  ["keeps an occurrence that has just fallen due", START, "amend", [], START],
  ["drops a future occurrence", START + 1, "amend", [], START + 700],
  ["with a limit drops a due occurrence", START, "amend", ["limit", 1], START + 700],
  ["drops a due occurrence with `replace`", START, "replace", [], START + 700],
  ["drops a lost occurrence", 0, "amend", [], START + 700],
])("a new rule %s", async (_, old, mode, pairs, expected) => {
  await upsert(old);
  await q.act("REPEAT", {
    name: "sync",
    mode,
    every_ms: 1000,
    template: "data",
    first_at: START + 700,
    rest: [...pairs, "rule", "new"],
  });
  expect(await next()).toEqual(expected);
});

it.each(["limit", "until"])("`replace` with a new %s moves the next occurrence", async (word) => {
  await upsert(START + 100);
  await q.act("REPEAT", {
    name: "sync",
    mode: "replace",
    every_ms: 1000,
    template: "data",
    first_at: START + 700,
    rest: [word, START + 900],
  });
  expect(await next()).toBe(START + 700);
});

it("a limit counts the occurrences so far, unless the rule changes", async () => {
  await upsert(START);
  await q.act("FIRE", { name: "sync", id: A, due_at: START });
  await upsert(START + 700, "limit", 1);
  expect(await next()).toBe(NEVER);
  await upsert(START + 700, "limit", 2);
  expect(await next()).toBe(START + 700);
  expect(await record()).toMatchObject({ fired: "1" });
  await upsert(START + 800, "limit", 1, "rule", "new");
  expect(await next()).toBe(START + 800);
  expect(await q.command("HGET", "repeat:sync", "fired")).toBeNull();
});

it("an identical definition restores a scheduler that its set has lost", async () => {
  await upsert(START);
  await q.command("DEL", "repeat");
  expect(await q.act("FIRENOW", { name: "sync", id: A })).toBe(-1);
  expect(await q.act("RPAUSE", { name: "sync", mode: "on", rev: 0, next_at: 0 })).toBe(-1);
  await upsert(START + 700);
  expect(await next()).toBe(START + 700);
});

it.each([
  ["name", START + 100, START + 100],
  ["rule", START - 5, START + 700],
  ["policy", START, START + 900],
])("a paused scheduler stays paused through a new %s, and resumes at the right time", async (word, old, expected) => {
  await upsert(old);
  await q.act("RPAUSE", { name: "sync", mode: "on", rev: 0, next_at: 0 });
  await q.act("RPAUSE", { name: "sync", mode: "on", rev: 0, next_at: 0 });
  await upsert(START + 700, word, "new");
  expect(await next()).toBe(NEVER);
  expect(
    await q.published("control", () => q.act("RPAUSE", { name: "sync", mode: "off", rev: 0, next_at: START + 900 })),
  ).toEqual(["r"]);
  expect(await next()).toEqual(expected);
  expect(await q.command("HGET", "repeat:sync", "paused")).toBeNull();
});

it("an update forgets a pause that an earlier release has ended", async () => {
  await upsert(START);
  await q.act("RPAUSE", { name: "sync", mode: "on", rev: 0, next_at: 0 });
  await q.act("ADVANCE", { name: "sync", next_at: START + 50 });
  await upsert(START + 700, "name", "mail");
  expect(await next()).toBe(START + 50);
  expect(await q.command("HGET", "repeat:sync", "paused")).toBeNull();
});

it.each([
  [
    "firing",
    (to: number) => q.act("FIRE", { name: "sync", id: to === START + 500 ? A : B, due_at: START, next_at: to }),
  ],
  [
    "skipping",
    (to: number) =>
      q.act("SKIP", { name: "sync", due_at: START, rev: 0, next_at: to, skipped: 1, skip_slot: START, why: "hand" }),
  ],
  [
    "resuming",
    (to: number) =>
      Promise.all(["on", "off"].map((mode) => q.act("RPAUSE", { name: "sync", mode, rev: 0, next_at: to }))),
  ],
])("%s may reach the end date, but not pass it", async (_, move) => {
  await upsert(START, "until", START + 500);
  await move(START + 500);
  expect(await next()).toBe(START + 500);
  await q.act("ADVANCE", { name: "sync", next_at: START });
  await move(START + 501);
  expect(await next()).toBe(NEVER);
});

it("missed occurrences and one that overlaps are both counted and announced, and use up no limit", async () => {
  await upsert(START - 3000, "limit", 1, "overlap", "skip");
  await q.act("FIRENOW", { name: "sync", id: A });
  await q.act("SKIP", {
    name: "sync",
    due_at: START - 3000,
    rev: 0,
    next_at: START - 2000,
    skipped: 4,
    skip_slot: START - 3000,
    why: "hand",
  });
  expect(
    await q.events(() =>
      q.act("FIRE", {
        name: "sync",
        id: B,
        due_at: START - 2000,
        rev: 0,
        slot: START,
        delay_ms: 0,
        skipped: 2,
        skip_slot: START - 1000,
        why: "missed",
      }),
    ),
  ).toMatchObject([
    { event: "skipped", repeat: "sync", count: "2", slot: String(START - 1000), why: "missed" },
    { count: "1", slot: String(START), why: "overlap" },
  ]);
  expect(await record()).toMatchObject({ skipped: "7", skip_slot: String(START), skip_why: "overlap", last: A });
  expect(await next()).toBe(START + 1000);
});

it("skips add up, and a placeholder is neither counted nor announced", async () => {
  await upsert(1);
  await q.act("SKIP", { name: "sync", due_at: 1, rev: 0, next_at: 2, skipped: 3, skip_slot: 11, why: "dst" });
  expect(
    await q.events(() =>
      q.act("SKIP", { name: "sync", due_at: 2, rev: 0, next_at: 3, skipped: 4, skip_slot: 12, why: "hand" }),
    ),
  ).toMatchObject([{ count: "4", slot: "12", why: "hand" }]);
  expect(
    await q.events(() =>
      q.act("SKIP", { name: "sync", due_at: 3, rev: 0, next_at: 4, skipped: 0, skip_slot: 13, why: "missed" }),
    ),
  ).toEqual([]);
  expect(await record()).toMatchObject({ skipped: "7", skip_slot: "12", skip_why: "hand" });
});

it("a full lane refuses a manual run, and skips an occurrence only after an unfinished one", async () => {
  await q.act("GCAP", { group: "acme", cap: 1 });
  await q.add(B, "g", "acme");
  await upsert(START, "group", "acme");
  await expect(q.act("FIRENOW", { name: "sync", id: A })).rejects.toThrow("no room in lane acme");
  await q.command("HSET", "repeat:sync", "last", B);
  expect(await q.act("FIRE", { name: "sync", id: A, due_at: START })).toBe(2);
  expect(await record()).toMatchObject({ skip_why: "backlog" });
  await q.command("HDEL", "repeat:sync", "last");
  await q.command("ZADD", "repeat", String(START), "sync");
  expect(await q.act("FIRE", { name: "sync", id: A, due_at: START })).toBe(1);
});

it("a deduplicated occurrence uses up no limit, and is not the last job", async () => {
  await q.add(B, "d", "once");
  await upsert(START, "dedup", "once", "limit", 1);
  expect(await q.act("FIRENOW", { name: "sync", id: A })).toBe(3);
  expect(await q.act("FIRE", { name: "sync", id: A, due_at: START })).toBe(3);
  expect(await next()).toBe(START + 1000);
  expect(await record()).toMatchObject({ skip_why: "dedup" });
  expect(await q.command("HGET", "repeat:sync", "last")).toBeNull();
});

it.each([
  ["queue", 2, "1"],
  ["allow", 1, null],
])("with the overlap %s, the 101st job in the lane returns %i", async (overlap, reply, limit) => {
  await q.act("ADMIT", { rest: ["g", 99, ...manyIds(99).flatMap((id) => [id, "", "acme"])] });
  await upsert(START, "group", "acme", "overlap", overlap);
  expect(await q.act("FIRENOW", { name: "sync", id: A })).toBe(1);
  expect(await q.act("FIRENOW", { name: "sync", id: B })).toEqual(reply);
  expect(await q.command("HGET", "glimit", "acme")).toEqual(limit);
});

it.each([
  ["acme", "queue", "1"],
  ["other", "queue", null],
  ["acme", "allow", null],
])("an update to the lane %s with the overlap %s leaves the old lane's limit at %s", async (lane, overlap, limit) => {
  await upsert(START, "group", "acme", "overlap", "queue");
  await q.act("FIRENOW", { name: "sync", id: A });
  await q.act("REMOVE", { id: A });
  await upsert(START, "name", "mail", "group", lane, "overlap", overlap);
  expect(await q.command("HGET", "glimit", "acme")).toEqual(limit);
  expect(await q.command("SISMEMBER", "gordered", "acme")).toEqual(Number(limit));
});

it("removing a scheduler keeps the order of a lane that it did not order", async () => {
  await q.act("GORDER", { group: "acme", mode: "on" });
  await upsert(START, "group", "acme", "overlap", "skip");
  await q.act("UNREPEAT", { name: "sync" });
  expect(await q.command("SISMEMBER", "gordered", "acme")).toBe(1);
});

it.each([
  ["repeat:sync", ["repeat:sync"]],
  ["acme", []],
])("the busy lane %s of a removed scheduler stays ordered, and workers later free %j", async (lane, freed) => {
  await upsert(START, "group", lane, "overlap", "queue");
  await q.act("FIRENOW", { name: "sync", id: A });
  await q.act("UNREPEAT", { name: "sync" });
  expect(await q.command("SISMEMBER", "gordered", lane)).toBe(1);
  expect(await q.members("gimplicit")).toEqual(freed);
});

it("`skip` still sees a running job after the retried jobs behind it are removed", async () => {
  await upsert(START, "overlap", "skip");
  await q.act("FIRENOW", { name: "sync", id: A });
  await q.claim();
  await q.kill(A);
  await q.act("FIRENOW", { name: "sync", id: B });
  await q.claim();
  await q.kill(B);
  await q.act("FIRENOW", { name: "sync", id: C });
  await q.claim();
  await q.edit("retry", "run", A, B);
  await q.act("REMOVE", { id: B });
  await q.act("REMOVE", { id: A });
  expect(await q.act("FIRENOW", { name: "sync", id: D })).toBe(2);
  await q.act("COMPLETE", { id: C, token: 1 });
  expect(await q.act("FIRE", { name: "sync", id: D, due_at: START })).toBe(1);
  expect(await q.command("HGET", "repeat:sync", "earlier")).toBeNull();
});

it("a scheduler's last job does not wait for itself when it is retried", async () => {
  await upsert(START, "overlap", "skip");
  await q.act("FIRENOW", { name: "sync", id: A });
  await q.claim();
  await q.kill(A);
  await q.edit("retry", "run", A);
  expect(await q.state(A)).toBe("pending");
  expect(await q.act("FIRENOW", { name: "sync", id: B })).toBe(2);
});

it("each set of due schedulers has its own offset, and the next time is the earlier of both", async () => {
  await q.command("ZADD", "cron", 1, "c1", START, "c2", START + 30, "c3");
  await q.command("ZADD", "repeat", 1, "r1", 2, "r2", 3, "r3", START + 80, "r4");
  const [, nextAt, entries] = await q.act<[number, number, string[]]>("DUE", {
    cron_offset: 1,
    repeat_offset: 2,
    limit: 5,
  });
  expect([nextAt, entries.filter((_, at) => at % 10 === 1)]).toEqual([START + 30, ["c2", "r3"]]);
});
