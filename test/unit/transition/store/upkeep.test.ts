/** The worker registry, and the timers that a sweep reports to an idle worker. */

import { expect, it } from "vitest";
import { A, B, manyIds, START } from "../raw-queue.ts";
import { useStoreScene } from "../store-scene.ts";

const q = useStoreScene();

const register = (worker: string, names = "null") =>
  q.act("TURN", { worker, lease_ms: 900, want: 0, rest: ["w", 1, 2000, 5, names] });

async function sweep() {
  const reply = await q.act<unknown[]>("SWEEP", {
    max_stalled: 1,
    limit: 10,
    dead_n: 9,
    dead_ms: 0,
    result_ms: 0,
    horizon_ms: 5000,
    report: "upkeep",
    watch: "deadlines",
    describe: "deaths",
    index: "tags",
  });
  return {
    signals: reply[7],
    schedulerMs: reply[8],
    quietMs: reply[9],
    upkeep: reply[10],
    deadlines: reply[11],
    tags: reply[14],
  };
}

it.each([
  ["off", 20_000, 1],
  ["off", 20_001, 0],
  ["on", 3_600_000, 1],
  ["on", 3_600_001, 0],
])("a worker with its pause %s that is silent for %i ms is listed: %i", async (pause, ms, listed) => {
  await register("w1");
  await q.act("WPAUSE", { worker: "w1", paused: "on" });
  await q.act("WPAUSE", { worker: "w1", paused: pause });
  await q.advance(ms);
  await register("w2");
  expect(await q.command("HEXISTS", "workers", "w1")).toEqual(listed);
});

it("the registry is pruned after the clock has been set back", async () => {
  await q.command("HSET", "workers", "pruned", START + 60_000, "old", "{}");
  await register("w1");
  expect(await q.command("HEXISTS", "workers", "old")).toBe(0);
});

it("a full registry lists no new worker, but still renews its own", async () => {
  await q.command("HSET", "workers", "pruned", START, ...manyIds(999).flatMap((id) => [id, "{}"]));
  await register("w1");
  await register("w2");
  await q.advance(5);
  await register("w1");
  expect(await q.command("HEXISTS", "workers", "w2")).toBe(0);
  expect(await q.command("HGET", "workers", "w1")).toContain(`"askedAt":${START + 5}`);
  expect(await q.act("REPAIR", { subject: "workers", mode: "keep" })).toBe(0);
});

it.each([
  ['["mail"]', "active"],
  ['["mail","b"]', "active"],
  ['["a","mail","b"]', "active"],
  ['["a","mail"]', "active"],
  ['["mails"]', "pending"],
])("a worker with the names %s leaves a `mail` job %s beside a worker for all names", async (names, state) => {
  await register("w2");
  await register("w1", names);
  await q.active(A, "ng", "mail", "acme");
  expect(await q.state(A)).toEqual(state);
});

it("an idle sweep reports every combination of timers", async () => {
  const timers = [
    ["repeat", 900],
    ["cron", 700],
    ["schedule", 500],
    ["expiry", 300],
    ["gindex:tags", 0],
  ] as const;
  for (let mask = 0; mask < 2 ** timers.length; mask++) {
    const present = new Map(timers.filter((_, bit) => (mask >> bit) & 1));
    for (const [key] of timers) await q.command("DEL", key);
    for (const [key, ms] of present) await q.command("ZADD", key, START + ms, A);
    expect(await sweep()).toMatchObject({
      schedulerMs: present.get("cron") ?? present.get("repeat") ?? -1,
      quietMs: present.get("expiry") ?? present.get("schedule") ?? 5000,
      tags: Number(present.has("gindex:tags")),
    });
  }
});

it.each(["active", "ttl", "expiry", "schedule", "rest", "gimplicit"])(
  "a sweep of a busy queue is next needed when `%s` is due",
  async (key) => {
    await q.active(A);
    await q.command("ZADD", key, START + 400, B);
    expect(await sweep()).toMatchObject({ quietMs: 400, upkeep: 0 });
  },
);

it("a sweep reports each kind of upkeep apart from the others", async () => {
  await q.add(A, "y", "red\0");
  await q.command("ZADD", "gimplicit", 1, "acme");
  expect(await sweep()).toMatchObject({ tags: 1, deadlines: 0, signals: 0, upkeep: 2 });
  await q.act("HOLD", { n: 1, shape: "e", id: B, rest: [900] });
  expect(await sweep()).toMatchObject({ tags: 1, deadlines: 1, signals: 0, upkeep: 3 });
  await q.command("RPUSH", "flow:outbox", "signal");
  await q.command("DEL", "gindex:tags");
  await q.command("DEL", "gimplicit");
  expect(await sweep()).toMatchObject({ tags: 0, deadlines: 1, signals: 1, upkeep: 1 });
});

it("a sweep wakes a worker for a cooldown that has just ended, and reports an overdue scheduler as due now", async () => {
  await q.command("ZADD", "rest", START, "acme");
  await q.command("ZADD", "cron", START - 1, "sync");
  expect(await q.wakes(sweep)).toBe(true);
  expect(await sweep()).toMatchObject({ schedulerMs: 0 });
});
