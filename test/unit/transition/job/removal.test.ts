/** Every way to remove a job releases what it holds, and notifies those who wait for it. */

import { expect, it } from "vitest";
import { A, B, C, D, NEVER, PARENT } from "../raw-queue.ts";
import { JobScene, ways } from "./job-scene.ts";

const removals = (state: string) =>
  ways({
    REMOVE: (q) => q.act("REMOVE", { id: A }),
    CLEAN: (q) => q.act("CLEAN", { state, ids: [A] }),
    DRAIN: (q) => q.act("DRAIN", { budget: 1, lanes: 1 }),
  });
const waiting = ["pending", "scheduled"].flatMap((state) =>
  removals(state).map(([verb, remove]) => ({ verb, state, remove })),
);
const delayFor = (state: string) => (state === "scheduled" ? { delay: 50 } : {});

it.each(waiting)(
  "$verb of a $state job emits an event, and frees its names, TTL and room",
  async ({ state, remove }) => {
    const q = new JobScene();
    await q.setDefaults({ laneCap: 1, queueCap: 1 });
    await q.add(A, { lane: "a", dedup: "d", alias: "x", ttl: 70, ...delayFor(state) });
    expect(await q.events(() => remove(q))).toEqual([{ event: "removed", job: A, state, alias: "x" }]);
    expect(await q.holders("d", "x")).toEqual([null, null]);
    expect(await q.timeIn("ttl", A)).toEqual(null);
    expect(await q.add(B, { lane: "a" })).toEqual("added");
  },
);

it.each(waiting)(
  "$verb of a $state job notifies its caller, deletes its output and spends its token",
  async ({ state, remove }) => {
    const q = new JobScene();
    await q.start(A, { waitMs: 900 });
    await q.act("OWRITE", { worker: "worker", keep_ms: 700, rest: [A, 1, "g", 1, "b1 \0text"] });
    await (state === "pending" ? q.act("GIVEBACK", { id: A, token: 1 }) : q.fail(A, 50));
    expect(await q.published("results", () => remove(q))).toEqual([A]);
    expect(await q.command("EXISTS", `job:${A}:output`)).toEqual(0);
    await q.start(A);
    await expect(q.act("COMPLETE", { id: A, token: 1 })).rejects.toThrow("token mismatch");
  },
);

it.each([
  ...removals("scheduled"),
  ...ways({
    CANCEL: (q) => q.act("CANCEL", { id: A }),
    "DRAIN from an offset": (q) => q.act("DRAIN", { budget: 9, lanes: 0, parents: "spare", offset: 0 }),
  }),
])("%s of a job in a backoff wakes a worker for its ordered lane", async (_, remove) => {
  const q = new JobScene();
  await q.act("GORDER", { group: "a", mode: "on" });
  await q.start(A, { lane: "a" });
  await q.add(B, { lane: "a" });
  await q.fail(A, 50);
  expect(await q.wakes(() => remove(q))).toEqual(true);
  expect(await q.claim()).toEqual([B]);
});

it.each(removals("scheduled"))("%s of a suspended workflow unblocks its ordered lane", async (_, remove) => {
  const q = new JobScene();
  await q.act("GORDER", { group: "a", mode: "on" });
  await q.startWorkflow(A, { lane: "a" });
  await q.add(B, { lane: "a" });
  await q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 1 });
  await remove(q);
  expect(await q.claim()).toEqual([B]);
});

it("removing a delayed job frees no slot of its lane", async () => {
  const q = new JobScene();
  await q.act("GLIMIT", { group: "a", limit: 1 });
  await q.start(A, { lane: "a" });
  await q.addBulk([B, { lane: "a", delay: 5 }], [C, { lane: "a" }]);
  await q.act("REMOVE", { id: B });
  expect(await q.claim()).toEqual([]);
});

it.each([
  ["CLEAN", { state: "pending", ids: [A] }, "pending"],
  ["CLEAN", { state: "pending", ids: [A, "fail"] }, "dead"],
  ["CLEAN", { state: "pending", ids: [A, "spare"] }, "dead"],
  ["DRAIN", { budget: 1, lanes: 1 }, "pending"],
  ["DRAIN", { budget: 1, lanes: 1, parents: "spare" }, "dead"],
  ["CANCEL", { id: A, parents: "withdraw" }, "pending"],
  ["CANCEL", { id: A, parents: "fail" }, "dead"],
  ["CANCEL", { id: A, reason: "why", parents: "fail_withdraw" }, "dead"],
] as const)("%s %j of a required child leaves its parent %s", async (verb, args, state) => {
  const q = new JobScene();
  await q.addFlow("a");
  await q.act(verb, args);
  expect(await q.states(A, PARENT)).toEqual(["absent", state]);
});

it.each([
  ["no other", [], 0],
  ["a further one", ["HSET", `job:${A}:parents`, B, "fp\0other"], 1],
  ["one of that ID in another queue", ["HSET", `job:${A}`, "parent_queue", "other"], 1],
] as const)("cleaning a child whose parent is gone, and that has %s", async (_, link, signals) => {
  const q = new JobScene();
  await q.addFlow();
  await q.act("REMOVE", { id: PARENT });
  if (link.length > 0) await q.command(...link);
  await q.act("CLEAN", { state: "pending", ids: [A, "fail"] });
  expect(await q.states(A)).toEqual(["absent"]);
  expect(await q.command("LLEN", "flow:outbox")).toEqual(signals);
});

it("draining a required child in a backoff fails its parent", async () => {
  const q = new JobScene();
  await q.addFlow();
  await q.claim();
  await q.fail(A, 50);
  await q.act("DRAIN", { budget: 9, lanes: 0, parents: "spare", offset: 0 });
  expect(await q.states(PARENT)).toEqual(["dead"]);
});

it("cleaning spares a workflow only until it has finished", async () => {
  const q = new JobScene();
  for (const id of [A, B, C]) await q.startWorkflow(id);
  await q.fail(A, 50);
  await q.kill(B);
  await q.complete(C, { keep_n: 5 });
  for (const state of ["scheduled", "dead", "completed"]) await q.act("CLEAN", { state, ids: [A, B, C, "spare"] });
  expect(await q.states(A, B, C)).toEqual(["scheduled", "absent", "absent"]);
});

it.each([
  ["spare", "scheduled"],
  ["fail", "absent"],
])("draining with `%s` keeps a suspended workflow, and one in a backoff is %s", async (mode, state) => {
  const q = new JobScene();
  await q.startWorkflow(A);
  await q.startWorkflow(B);
  await q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 0, messages: "go" });
  await q.fail(B, 50);
  await q.act("DRAIN", { budget: 9, lanes: 0, parents: mode, offset: 0 });
  expect(await q.states(A, B)).toEqual(["scheduled", state]);
});

it("draining shares one budget among ready, delayed and lane jobs", async () => {
  const q = new JobScene();
  await q.addBulk([A], [B, { delay: 5 }], [C, { lane: "a" }], [D, { lane: "a" }]);
  expect(await q.act("DRAIN", { budget: 3, lanes: 1 })).toEqual(3);
  expect(await q.claim()).toEqual([D]);
});

const blocks = ways({
  paused: (q) => q.act("GPAUSE", { group: "a" }),
  "at its limit": (q) => q.act("GLIMIT", { group: "a", limit: 1 }),
  "backing off": (q) => q.turn(0, "g", 1, A, 1, 900),
});

it.each(blocks)("draining reaches a lane that is %s", async (_, block) => {
  const q = new JobScene();
  await q.setDefaults({ queueCap: 2 });
  await q.start(A, { lane: "a" });
  await q.add(B, { lane: "a" });
  await block(q);
  await q.act("DRAIN", { budget: 9, lanes: 1 });
  expect(await q.states(B)).toEqual(["absent"]);
  expect(await q.addBulk([C], [D])).toEqual([]);
});

it.each(blocks)("obliterating reaches a lane that is %s", async (_, block) => {
  const q = new JobScene();
  await q.start(A, { lane: "a" });
  await q.add(B, { lane: "a" });
  await block(q);
  await q.act("QPAUSE");
  await q.act("OBLITERATE", { force: "force", budget: 99 });
  expect(await q.states(A, B)).toEqual(["absent", "absent"]);
});

it("obliterating an unfinished child signals its parent in another queue, but a dead one does not signal again", async () => {
  const q = new JobScene();
  await q.act("CHILD", { parent_id: PARENT, parent_queue: "other", policy: "fp", id: A, payload: "data" });
  await q.claim();
  await q.kill(A);
  await q.act("CHILD", {
    parent_id: PARENT,
    parent_queue: "other",
    policy: "fp",
    shape: "g",
    id: B,
    payload: "data",
    rest: ["a"],
  });
  await q.act("GPAUSE", { group: "a" });
  await q.act("QPAUSE");
  await q.act("OBLITERATE", { force: "", budget: 99, parents: "fail" });
  expect(await q.act("MAINTAIN")).toEqual([
    expect.stringContaining(A),
    expect.stringMatching(`${B}.*a required child was removed`),
  ]);
});
