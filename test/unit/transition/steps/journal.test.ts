/** How the step commands write, read, suspend, restart and charge a workflow (docs/protocol/steps.md). */

import { expect, it } from "vitest";
import { A, B, C, D, E, manyIds, NEVER, START } from "../raw-queue.ts";
import { recordOf, useStoreScene } from "../store-scene.ts";

const q = useStoreScene();

const read = async (size?: string) => recordOf((await q.act<unknown[]>("SREAD", { id: A, size }))[3]);

it("a write is stale if it comes from another worker or follows a lost write", async () => {
  await q.started(A);
  await expect(q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["s:b", "{}", "worker", "w2"] })).rejects.toThrow(
    "EMQSTALE",
  );
  await expect(q.act("SSAVE", { id: A, token: 1, write: 3, rest: ["w:index", 3] })).rejects.toThrow("EMQSTALE");
  expect(
    await q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["w:index", 2, "unread", "", "worker", "w1"] }),
  ).toEqual([START, null, 0]);
});

it("a write with `holder` is fenced, and reports messages and a cancellation, also when it is repeated", async () => {
  const save = (worker: string) => q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["s:b", "{}", "holder", worker] });
  await q.started(A);
  await expect(save("w2")).rejects.toThrow("EMQSTALE");
  expect(await save("w1")).toEqual([0, null, 0]);
  expect(await q.journal(A)).toEqual({ writes: "2", "s:a": "{}", "s:b": "{}" });
  await q.act("SSEND", { id: A, name: "go", data: "", key: "" });
  await q.act("CANCEL", { id: A, reason: "why" });
  expect(await save("w1")).toEqual([0, "why", 1]);
});

it.each([
  ["epoch", "x"],
  ["clean_up", "later"],
  ["cancel", ""],
  ["a:0", "c"],
  ["a:1", "x"],
  ["m:1", "5"],
  ["retry", "dead"],
  ["sent", ""],
  ["s:", "{}"],
])("SSAVE refuses to set %s to '%s'", async (field, value) => {
  await expect(q.actMalformed("SSAVE", A, 1, 1, field, value)).rejects.toThrow("bad argument changes");
});

it.each([
  ["a:1", "c"],
  ["a:1", "l"],
  ["due", ""],
  ["busy", ""],
  ["was_cancelled", ""],
  ["c:", ""],
  ["escaped", "1"],
  ["dying", "boom"],
])("SSAVE accepts %s with the value '%s'", async (field, value) => {
  await q.active(A);
  expect(await q.act("SSAVE", { id: A, token: 1, write: 1, rest: [field, value] })).toEqual([START, null]);
});

it("a new write turns crashes into interruptions, but a note or a repeated write does not", async () => {
  await q.started(A);
  await q.command("HSET", `job:${A}`, "stalled", 2, "deferred", 3);
  await q.act("SNOTE", { id: A, token: 1, note: "b" });
  await q.act("SSAVE", { id: A, token: 1, write: 1, rest: ["s:a", "{}"] });
  expect(await q.field(A, "stalled")).toBe("2");
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["s:b", "{}"] });
  expect(await q.field(A, "stalled")).toBeNull();
  expect(await q.field(A, "deferred")).toBe("5");
});

it("a job with only messages has no steps to note, suspend at or clean up", async () => {
  await q.active(A);
  await q.act("SSEND", { id: A, name: "go" });
  expect(await q.act("SNOTE", { id: A, token: 1, note: "b" })).toBe(0);
  await expect(q.act("SPARK", { id: A, token: 1, version: 1, due: NEVER, children: 0 })).rejects.toThrow("no steps");
  await q.kill(A);
  expect(await q.act("SREWIND", { id: A, state: "dead", only: "clean_up" })).toBe("no_step");
  expect(await q.act("SREWIND", { id: A, state: "dead" })).toBe("ok");
});

it("a suspended job's token can neither note nor charge a step", async () => {
  await q.started(A);
  await q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 0 });
  expect(await q.act("SNOTE", { id: A, token: 1, note: "b" })).toBe(0);
  expect(await q.act("SCHARGE", { id: A, token: 1 })).toBe(-1);
});

it("a blocked job cannot be rewound while it runs, nor once it is unblocked", async () => {
  await q.started(A);
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["w:blocked", "changed"] });
  expect(await q.members("blocked")).toEqual([A]);
  expect(await q.act("SREWIND", { id: A, state: "blocked", step: "a" })).toBe("wrong_state");
  await q.act("SSAVE", { id: A, token: 1, write: 3, rest: ["w:blocked", ""] });
  await q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 0 });
  expect(await q.members("blocked")).toEqual([]);
  expect(await q.act("SREWIND", { id: A, state: "blocked", step: "a" })).toBe("wrong_state");
});

it("a reused ID does not see a journal that was left behind", async () => {
  await q.active(A);
  await q.command("HSET", `job:${A}:steps`, "s:old", "{}", "writes", 8);
  await q.command("ZADD", `job:${A}:sent`, 1, "key");
  expect(await read()).toEqual({});
  await q.act("SSAVE", { id: A, token: 1, write: 1, rest: ["s:a", "{}"] });
  expect(await read()).toEqual({ writes: "1", "s:a": "{}" });
  expect(await q.act("SSEND", { id: A, name: "go", key: "key" })).toBe("sent");
});

it("headers leave out results and message data, and count their bytes", async () => {
  await q.active(A);
  await q.act("SSAVE", {
    id: A,
    token: 1,
    write: 1,
    rest: ["s:a", "{}\n12", "i:b", "{}\n3456", "dying", "two\nlines"],
  });
  await q.act("SSEND", { id: A, name: "go", data: "x\0y" });
  expect(await read("headers")).toMatchObject({
    "s:a": "{}",
    "i:b": "{}",
    dying: "two\nlines",
    "m:1": `${START}\0go\0`,
    omitted: "11",
  });
});

it.each([
  [500, false],
  [501, true],
])("an unmarked journal with %i fields is large: %s", async (count, isLarge) => {
  await q.active(A);
  await q.act("SSAVE", {
    id: A,
    token: 1,
    write: 1,
    rest: Array.from({ length: count - 1 }, (_, index) => [`s:${index}`, "{}"]).flat(),
  });
  expect("brief" in (await read("brief"))).toBe(isLarge);
  expect(Object.keys(await read())).toHaveLength(count);
});

it("the brief read of a large journal has every mark that a run needs", async () => {
  const names = [
    "w:large w:index w:backoff w:withdrawn writes epoch cancelled cancel_at cancel_seen was_cancelled next_from",
    "dying w:dying escaped sent buffered buffered_bytes version awaits busy retry from due redelivers repeats running",
  ].flatMap((line) => line.split(" "));
  const marks = names.flatMap((name, index) => [name, String(index)]);
  await q.started(A);
  await q.command("HSET", `job:${A}:steps`, ...marks);
  expect(await read("brief")).toEqual({ ...recordOf(marks), brief: String(names.length + 1) });
});

it("a restart keeps what outlasts an epoch, and forgets failures, undos and children", async () => {
  const lasting = {
    "w:lowest": "2",
    "w:workflow": "order",
    "w:names": "n",
    keys_in: E,
    passive: "1",
    sent: "6",
    version: "9",
  };
  await q.started(A);
  await q.act("EXPECT", { id: A, token: 1, rest: [{ id: B, queue: "", policy: "fp", substitute: "", key: "" }] });
  await q.act("FFAIL", { child_id: B, error: "boom", policy: "fp", parent_id: A });
  await q.act("FFAIL", { child_id: C, error: "boom", policy: "id", parent_id: A });
  await q.act("FDELIVER", { child_id: D, result: "7", parent_id: A });
  await q.command("HSET", `job:${A}:steps`, "epoch", 4, ...Object.entries(lasting).flat());
  await q.command("HSET", `job:${A}`, "attempts", 5, "stalled", 1, "last_error", "boom", "clean_up", "declared");
  await q.act("SRESET", { id: A, token: 5 });
  expect(await read()).toEqual({ ...lasting, epoch: "5" });
  expect(await q.hash(`job:${A}`)).toMatchObject({ state: "pending", deferred: "5", payload: "data" });
  for (const name of ["stalled", "last_error", "clean_up"]) expect(await q.field(A, name)).toBeNull();
  for (const key of ["children", "failed", "unsuccessful", "processed"])
    expect(await q.command("EXISTS", `job:${A}:${key}`)).toBe(0);
  expect(await q.command("GET", `job:${A}:dependencies`)).toBe("0");
});

it.each([
  ["SPARK", 6, "declared", 5],
  ["PARK", 6, "declared", 5],
  ["SPARK", 5, "declared", 3],
  ["SPARK", 6, "running", 3],
])(
  "%s in run 6, with progress in run %i and the clean-up %s, leaves %i runs uncounted",
  async (verb, advanced, cleanUp, deferred) => {
    await q.started(A);
    await q.act("EXPECT", { id: A, token: 1, rest: [{ id: B, queue: "", policy: "fp", substitute: "", key: "" }] });
    await q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["w:advanced", advanced, "clean_up", cleanUp] });
    await q.command("HSET", `job:${A}`, "attempts", 6, "stalled", 1, "deferred", 2);
    await (verb === "PARK"
      ? q.act("PARK", { id: A, token: 6, timeout_ms: 0 })
      : q.act("SPARK", { id: A, token: 6, version: 0, due: NEVER, children: 0 }));
    expect(await q.field(A, "deferred")).toEqual(String(deferred));
  },
);

it("a wait for children in a lane uses no attempt, and wakes a worker for the freed slot", async () => {
  await q.act("GLIMIT", { group: "acme", limit: 1 });
  await q.started(A, "g", "acme");
  await q.add(B, "g", "acme");
  expect(await q.wakes(() => q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 1 }))).toBe(true);
  expect(await q.field(A, "deferred")).toBe("1");
});

it("a suspension is due with its first timer, and is indexed by its last retry", async () => {
  await q.started(A);
  expect(
    await q.wakes(() =>
      q.act("SPARK", { id: A, token: 1, version: 0, due: START + 300, children: 0, retry: START + 800 }),
    ),
  ).toBe(true);
  expect(await q.score("schedule", A)).toBe(START + 300);
  expect(await q.score("gindex:retries", A)).toBe(START + 800);
});

it.each(["cancelled", "cancel_seen"])("a cancelled job suspends only once its journal has %s", async (mark) => {
  await q.started(A);
  await q.act("CANCEL", { id: A, reason: "stop" });
  expect(await q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 0 })).toBe(0);
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: [mark, 1] });
  expect(await q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 0 })).toBe(1);
});

it.each([
  ["s:b", "pending"],
  ["cancel_seen", "awaiting_children"],
])("a cancelled workflow that waits for children after writing %s is %s", async (field, state) => {
  await q.started(A);
  await q.act("EXPECT", { id: A, token: 1, rest: [{ id: B, queue: "", policy: "fp", substitute: "", key: "" }] });
  await q.act("CANCEL", { id: A, reason: "stop" });
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: [field, 1] });
  await q.act("PARK", { id: A, token: 1, timeout_ms: 0 });
  expect(await q.state(A)).toEqual(state);
});

it("the first cancellation keeps its place among the messages, until a retry", async () => {
  await q.started(A);
  await q.act("SSEND", { id: A, name: "go" });
  await q.act("CANCEL", { id: A });
  await q.advance(5);
  await q.act("SSEND", { id: A, name: "go" });
  await q.act("CANCEL", { id: A });
  expect(await read()).toMatchObject({ cancel_at: `${START} 1` });
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["cancel_seen", 1] });
  await q.kill(A);
  await q.edit("retry", "run", A);
  expect(await read()).toMatchObject({ retry: "dead", was_cancelled: "no reason was given" });
  for (const name of ["cancel_at", "cancel_seen"]) expect(await q.command("HGET", `job:${A}:steps`, name)).toBeNull();
});

it.each([
  ["done", "done", null, "boom"],
  ["failed", "failed", "declared", "boom"],
  ["running", "failed", "declared", "Clean-up failed: boom"],
])(
  "a death with the clean-up %s is reported as %s, and a retry makes that %s",
  async (stored, cleanUp, after, error) => {
    await q.started(A);
    await q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["clean_up", stored] });
    expect(await q.events(() => q.kill(A))).toContainEqual({ event: "dead", job: A, error, cleanUp });
    await q.edit("retry", "run", A);
    expect(await q.field(A, "clean_up")).toEqual(after);
  },
);

it.each([
  [1, 3, "scheduled"],
  [1, 4, "dead"],
  [5, 9, "scheduled"],
  [5, 10, "dead"],
])("during the clean-up of a job with %i attempts, failure %i leaves it %s", async (max, token, state) => {
  await q.started(A);
  await q.command("HSET", `job:${A}`, "attempts", token, "clean_up", "running");
  await q.act("RETRY", { id: A, token, delay_ms: 50, max_attempts: max, error: "boom" });
  expect(await q.state(A)).toEqual(state);
});

it("a job with undos that dies of an empty error still cleans up", async () => {
  await q.started(A);
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["clean_up", "declared"] });
  await q.act("RETRY", { id: A, token: 1, delay_ms: 0, max_attempts: 1 });
  expect(await read()).toMatchObject({ dying: "unknown error" });
});

it.each([
  [10, null],
  [12, START + 120],
  [501, START + 5000],
])("with %i children left, a completion resumes the parent at %s, and a failure at once", async (left, due) => {
  await q.started(A);
  await q.act("EXPECT", {
    id: A,
    token: 1,
    rest: [B, C, ...manyIds(left - 1)].flatMap((id) => [id, "", "id", "", ""]),
  });
  await q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 1 });
  await q.act("FDELIVER", { child_id: B, result: "7", parent_id: A });
  expect(await q.score("schedule", A)).toEqual(due);
  await q.act("FFAIL", { child_id: C, error: "boom", policy: "id", parent_id: A });
  expect(await q.state(A)).toBe("pending");
  expect(await q.act("SPOLL", { id: A, seen: 0, children: [B, C, D] })).toEqual([
    START,
    null,
    2,
    [],
    [B, "done", "7", C, "failed", "boom"],
  ]);
});

it("a large journal logs the children and messages of each version in 1000 slots", async () => {
  await q.started(A);
  await q.act("EXPECT", {
    id: A,
    token: 1,
    rest: [B, C, D, ...manyIds(33)].flatMap((id) => [id, "", "fp", "", id === B ? "step:b" : ""]),
  });
  await q.command("HSET", `job:${A}:steps`, "w:large", 1, "w:calls", 1, "version", 1004);
  await q.edit("done", A, B, 1, C, 2);
  await q.act("SSEND", { id: A, name: "go" });
  await q.act("FFAIL", { child_id: D, error: "boom", policy: "fp", parent_id: A });
  expect(await read()).toMatchObject({
    "v:5": `1005 ${START} ${B} ${C}`,
    "v:6": `1006 ${START}`,
    "v:7": `1007 ${START} ${D}`,
    [`c:${B}`]: String(START),
    "c:": String(START),
  });
});

it.each([
  [14, "active"],
  [15, "pending"],
  [16, "active"],
])("after %i earlier waits, a message leaves a job %s beside a newer one", async (waits, state) => {
  await q.started(A);
  await q.command("HSET", `job:${A}`, "attempts", waits + 1, "deferred", waits);
  await q.act("SPARK", { id: A, token: waits + 1, version: 0, due: NEVER, children: 0, messages: "go" });
  await q.add(B);
  await q.advance(5);
  await q.act("SSEND", { id: A, name: "go" });
  await q.claim();
  expect(await q.state(A)).toEqual(state);
});

it.each([
  [6, 50, 7000],
  [50, 8, 4000],
  [8, 6, 7000],
  [9, 9, 0],
])(
  "with a queue rate of %i and a lane rate of %i, the second retry of cost 3 waits %i ms",
  async (ofQueue, ofLane, wait) => {
    await q.act("LIMITS", { concurrency: 0, max: ofQueue, duration: 7000, way: "window", burst: 0, part: "both" });
    await q.act("GRATE", { group: "acme", max: ofLane, duration: 4000, way: "window", burst: 0 });
    await q.started(A, "gc", "acme", 3);
    expect(await q.act("SCHARGE", { id: A, token: 1 })).toBe(0);
    expect(await q.act("SCHARGE", { id: A, token: 1 })).toEqual(wait);
  },
);

it("under a default lane rate, the claim after a refusal pays for one retry", async () => {
  await q.act("GDEFAULTS", {
    concurrency: 0,
    ordered: 0,
    max: 1,
    duration: 4000,
    way: "window",
    burst: 0,
    lane_max_waiting: 0,
    max_waiting: 0,
    fairness: "same",
  });
  await q.started(A, "g", "acme");
  expect(await q.act("SCHARGE", { id: A, token: 1 })).toBe(4000);
  expect(await q.act("SCHARGE", { id: A, token: 1 })).toBe(4000);
  await q.act("SPARK", { id: A, token: 1, version: 0, due: START + 4000, children: 0 });
  await q.advance(4000);
  await q.claim();
  expect(await q.act("SCHARGE", { id: A, token: 2 })).toBe(0);
  expect(await q.act("SCHARGE", { id: A, token: 2 })).toBe(4000);
});

it("watchers get numbered headers of the steps that a write stores", async () => {
  await q.started(A);
  await q.act("OWATCH", { id: A, from: 0, count: 10 });
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["s:b", "{}"] });
  expect(
    await q.published(`watch:${A}`, () =>
      q.act("SSAVE", { id: A, token: 1, write: 3, rest: ["s:a", "", "s:c", "{}\nsecret", "i:d", "{}", "w:index", 3] }),
    ),
  ).toEqual(["t 2 s:c\0{}\0i:d\0{}\0"]);
});

it.each([
  ["", 600],
  ["acme", 600],
  ["other", 0],
])("a step's retry waits for the back-off of '%s' for %i ms", async (lane, wait) => {
  await q.started(A, "g", "acme");
  await q.command("ZADD", "gbackoff", START + 600, lane);
  expect(await q.act("SCHARGE", { id: A, token: 1 })).toEqual(wait);
});

it.each([
  [3, 1, true],
  [2, 1, false],
  [3, 2, false],
])(
  "a claim that allows %i fields and takes %i jobs brings the journal and the cancellation: %s",
  async (most, want, isIncluded) => {
    await q.started(A);
    await q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 0 });
    await q.act("CANCEL", { id: A, reason: "stop" });
    await q.add(B, "p", 9);
    const reply = await q.act<unknown[]>("TURN", {
      worker: "w1",
      lease_ms: 900,
      want,
      rest: ["p", 1, 0, 0, "j", 1, most],
    });
    expect(reply[7]).toEqual(isIncluded ? await q.act("SREAD", { id: A }) : undefined);
  },
);
