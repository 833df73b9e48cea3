/** What a job's mailbox accepts, when a message resumes the job, and how asks get their replies. */

import { expect, it } from "vitest";
import { A, B, NEVER, START } from "../raw-queue.ts";
import { useStoreScene } from "../store-scene.ts";

const q = useStoreScene();

const ask = () =>
  q.act("SSEND", { id: A, name: "go", data: "a", key: "%ak:1", resume: "any", receipt: "%ak:1", receipt_ms: 900 });
const TOOK_FIRST = ["s:wait", '{"messageNumber":1}\n7', "m:1", ""];

it.each([
  ["messages", 1000, "any", "k"],
  ["asks", 1000, "any", "%ak:"],
  ["passive messages", 500, "any_passive", "k"],
  ["read-only asks", 250, "any_passive", "%ak:"],
])("a mailbox takes %s up to number %i", async (_, most, mode, prefix) => {
  await q.started(A);
  await q.command("HSET", `job:${A}:steps`, "buffered", most - 1);
  expect(await q.act("SSEND", { id: A, name: "go", key: `${prefix}1`, resume: mode })).toBe("sent");
  await expect(q.act("SSEND", { id: A, name: "go", key: `${prefix}2`, resume: mode })).rejects.toThrow("EMQFULL");
});

it.each([
  ["messages", 2 ** 24 - 17, "any", "k"],
  ["passive messages", 2 ** 23 - 1, "any_passive", "k"],
  ["read-only asks", 2 ** 22 - 19, "any_passive", "%ak:"],
])("a mailbox limits the bytes of %s", async (_, bytes, mode, prefix) => {
  await q.started(A);
  await q.command("HSET", `job:${A}:steps`, "buffered_bytes", bytes);
  expect(await q.act("SSEND", { id: A, name: "go", key: `${prefix}1`, resume: mode })).toBe("sent");
  await expect(q.act("SSEND", { id: A, name: "go", key: `${prefix}2`, resume: mode })).rejects.toThrow("EMQFULL");
});

it.each([
  ["paid", "pending"],
  ["shipped", "pending"],
  ["ship", "scheduled"],
  ["aid", "scheduled"],
])("the message %s leaves a job that waits for `paid` and `shipped` %s", async (name, state) => {
  await q.started(A);
  await q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 0, messages: "paid\0shipped" });
  await q.act("SSEND", { id: A, name });
  expect(await q.state(A)).toEqual(state);
});

it.each([
  [300, 300],
  [5000, 1000],
])("an unawaited message makes a sleep of %i ms end after %i ms", async (ms, after) => {
  await q.started(A);
  await q.act("SPARK", { id: A, token: 1, version: 0, due: START + ms, children: 0 });
  expect(await q.wakes(() => q.act("SSEND", { id: A, name: "go", resume: "any" }))).toEqual(after < ms);
  expect(await q.score("schedule", A)).toBe(START + after);
});

it.each(["go", "other"])("the message %s does not shorten the backoff of a failed attempt", async (name) => {
  await q.started(A);
  await q.act("SPARK", { id: A, token: 1, version: 0, due: START, children: 0, messages: "go" });
  await q.claim();
  await q.act("RETRY", { id: A, token: 2, delay_ms: 7000, max_attempts: 5, error: "boom" });
  await q.act("SSEND", { id: A, name, resume: "any" });
  await q.act("SRESUME", { id: A, token: 1 });
  expect(await q.score("schedule", A)).toBe(START + 7000);
});

it("messages do not start a flow's parent before its children", async () => {
  await q.act("HOLD", { n: 1, id: A });
  await q.act("SSEND", { id: A, name: "go", resume: "any" });
  await q.act("SSEND", { id: A, name: "go", resume: "any" });
  expect(await q.state(A)).toBe("awaiting_children");
});

it("a message resumes a workflow that waits for children, but not after its manual retry", async () => {
  await q.started(A);
  await q.act("EXPECT", { id: A, token: 1, rest: [{ id: B, queue: "", policy: "fp", substitute: "", key: "" }] });
  await q.act("PARK", { id: A, token: 1, timeout_ms: 800 });
  await q.act("SSEND", { id: A, name: "go", resume: "any" });
  expect(await q.state(A)).toBe("pending");
  expect(await q.members("awaiting")).toEqual([]);
  expect(await q.members("schedule")).toEqual([]);
  await q.claim();
  await q.kill(A, 2);
  await q.edit("retry", "wait", A);
  await q.act("SSEND", { id: A, name: "go", resume: "any" });
  expect(await q.state(A)).toBe("awaiting_children");
});

it.each([
  ["keep", "deadline exceeded", "kept"],
  ["keep_passive", "deadline exceeded", "kept"],
  ["any_passive", "deadline exceeded", "finished"],
  ["keep", "stop", "finished"],
])("a message with %s to a job that died of '%s' is %s", async (mode, reason, reply) => {
  await q.started(A);
  await q.act("CANCEL", { id: A, reason });
  await q.kill(A);
  expect(
    await q.act("SSEND", { id: A, name: "go", key: "key", resume: mode, receipt: "receipt", receipt_ms: 500 }),
  ).toEqual(reply);
  expect(await q.command("GET", "de:receipt")).toEqual(reply === "kept" ? A : null);
});

it("a completed job keeps no message, nor does one that was cancelled after its death", async () => {
  await q.started(A);
  await q.act("COMPLETE", { id: A, token: 1, keep_n: 9 });
  await q.started(B);
  await q.kill(B);
  await q.act("CANCEL", { id: B, reason: "stop", parents: "withdraw" });
  for (const id of [A, B]) expect(await q.act("SSEND", { id, name: "go", resume: "keep" })).toBe("finished");
});

it("workers hear of a message only if its job is active", async () => {
  await q.active(A);
  await q.add(B);
  expect(
    await q.published("control", () => Promise.all([A, B].map((id) => q.act("SSEND", { id, name: "go" })))),
  ).toEqual([`m${A}`]);
});

it("a job forgets only its oldest key after 10,000", async () => {
  await q.started(A);
  await q.command(
    "ZADD",
    `job:${A}:sent`,
    ...Array.from({ length: 10_000 }, (_, index) => [index + 1, `k${index + 1}`]).flat(),
  );
  await q.command("HSET", `job:${A}:steps`, "sent", 10_000);
  await q.act("SSEND", { id: A, name: "go", key: "new" });
  expect(await q.act("SSEND", { id: A, name: "go", key: "new" })).toBe("duplicate");
  expect(await q.act("SSEND", { id: A, name: "go", key: "k2" })).toBe("duplicate");
  expect(await q.act("SSEND", { id: A, name: "go", key: "k1" })).toBe("sent");
});

it("a waiting caller extends a receipt but never shortens it, and the first reply keeps that expiry", async () => {
  await q.started(A);
  await ask();
  await q.act("SASKED", { receipt: "%ak:1", wait_ms: 2000 });
  await q.act("SASKED", { receipt: "%ak:1", wait_ms: 100 });
  await q.advance(30);
  expect(
    await q.published("results", () =>
      q.act("SSAVE", { id: A, token: 1, write: 2, rest: [...TOOK_FIRST, "a:1", "r7"] }),
    ),
  ).toEqual(["%ak:1"]);
  await q.act("SSAVE", { id: A, token: 1, write: 3, rest: ["a:1", "r8"] });
  expect(await q.act("SASKED", { receipt: "%ak:1", wait_ms: 0 })).toEqual(["", "r7"]);
  expect(await q.command("PTTL", "de:%ak:1")).toBe(1970);
  expect(await q.command("HGET", `job:${A}:steps`, "a:1")).toBeNull();
});

it.each([
  ["keeps", [], ["", "r7"], []],
  ["rewrites", ["s:wait", '{"messageNumber":1}'], ["", "r7"], []],
  ["discards", ["s:wait", ""], [A, ""], ["a"]],
  ["replaces", ["s:wait", "{}"], [A, ""], ["a"]],
])("an ask that is repeated during a retry waits until that %s its wait", async (_, changes, outcome, data) => {
  await q.started(A);
  await ask();
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: [...TOOK_FIRST, "a:1", "r7"] });
  await q.kill(A);
  await q.edit("retry", "run", A);
  await ask();
  await ask();
  expect(await q.act("SASKED", { receipt: "%ak:1", wait_ms: 0 })).toEqual([A, ""]);
  await q.claim();
  await q.act("SSAVE", { id: A, token: 2, write: 3, rest: [...changes, "retry", ""] });
  expect(await q.act("SASKED", { receipt: "%ak:1", wait_ms: 0 })).toEqual(outcome);
  expect(await q.mailbox(A)).toEqual(data);
});

it("a held reply is released when the retried job dies before its first write", async () => {
  await q.started(A);
  await ask();
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: [...TOOK_FIRST, "a:1", "r7"] });
  await q.kill(A);
  await q.edit("retry", "run", A);
  await ask();
  await q.claim();
  await q.kill(A, 2);
  expect(await q.act("SASKED", { receipt: "%ak:1", wait_ms: 0 })).toEqual(["", "r7"]);
});

it("the rewind of a blocked job delivers a repeat that arrived before its run", async () => {
  await q.started(A);
  await ask();
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: [...TOOK_FIRST, "w:blocked", "changed"] });
  await q.act("SPARK", { id: A, token: 1, version: 1, due: NEVER, children: 0 });
  await q.act("SRESUME", { id: A, token: 1 });
  expect(await q.act("SREWIND", { id: A, state: "blocked", step: "wait" })).toBe("ok");
  await ask();
  await q.claim();
  await q.act("SSAVE", { id: A, token: 2, write: 3, rest: ["s:wait", "", "from", ""] });
  expect(await q.mailbox(A)).toEqual(["a"]);
});

it.each([
  ["repeats", 1000],
  ["repeat_bytes", 2 ** 24],
])("a repeat is refused when a pending retry has no room for it (%s)", async (counter, value) => {
  await q.started(A);
  await ask();
  await q.kill(A);
  await q.edit("retry", "run", A);
  await q.command("HSET", `job:${A}:steps`, counter, value);
  await expect(ask()).rejects.toThrow("EMQFULL");
});

it("a message that returns to the mailbox counts once, keeps its key and needs a new reply", async () => {
  const message = `+${START}\0go\0a`;
  await q.started(A);
  await ask();
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: [...TOOK_FIRST, "a:1", "r7"] });
  await q.act("SSAVE", { id: A, token: 1, write: 3, rest: ["s:wait", "", "m:1", message] });
  expect(await q.act("SSAVE", { id: A, token: 1, write: 4, rest: ["m:1", message, "unread", ""] })).toEqual([
    START,
    null,
    1,
  ]);
  expect(await ask()).toBe("duplicate");
  expect(await q.act("SASKED", { receipt: "%ak:1", wait_ms: 0 })).toEqual([A, ""]);
  expect(await q.journal(A)).toMatchObject({ passive: "1", buffered_bytes: String(message.length) });
});

it.each(["any", "any_passive"])("a discarded wait accepts its message (%s) again despite the receipt", async (mode) => {
  const send = () =>
    q.act("SSEND", { id: A, name: "go", data: "a", key: "key", resume: mode, receipt: "receipt", receipt_ms: 900 });
  await q.started(A);
  await send();
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: TOOK_FIRST });
  expect(await send()).toBe("duplicate");
  await q.act("SSAVE", { id: A, token: 1, write: 3, rest: ["s:wait", ""] });
  expect(await send()).toBe("sent");
});

it("a step's result is not mistaken for the number of a message", async () => {
  await q.started(A);
  await ask();
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: [...TOOK_FIRST, "s:b", '{}\n{"messageNumber":1}'] });
  await q.act("SSAVE", { id: A, token: 1, write: 3, rest: ["s:b", ""] });
  expect(await ask()).toBe("duplicate");
});

it.each(["any", "any_passive"])(
  "a write takes a message (%s) only with its arrival time, and can be repeated",
  async (mode) => {
    const take = (at: number) =>
      q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["w:took", `1\0${at}\0`, "m:1", "", "unread", ""] });
    await q.started(A);
    await q.act("SSEND", { id: A, name: "go", resume: mode });
    await expect(take(START - 1)).rejects.toThrow("EMQSTALE");
    expect(await take(START)).toEqual([START, null, 0]);
    expect(await take(START)).toEqual([START, null, 0]);
  },
);
