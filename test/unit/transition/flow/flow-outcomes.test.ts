/** What a child's outcome does to its parent in each state (docs/protocol/flows.md). */

import { expect, it } from "vitest";
import { A, B, C, D, E, manyIds, NEVER, START, type Value } from "../raw-queue.ts";
import { recordOf, useStoreScene } from "../store-scene.ts";

const q = useStoreScene();

const register = (policy: string, ...ids: string[]) =>
  q.act("EXPECT", { id: A, token: 1, rest: ids.flatMap((id) => [id, "", policy, "", ""]) });
const openCount = () => q.command("GET", `job:${A}:dependencies`);
/** Adds the parent A, which waits for B with the given policy and requires C. */
const hold = (policy: string, shape = "", ...values: Value[]) =>
  q.act("HOLD", { n: 2, shape, id: A, rest: [...values, "", "", "", "c", B, "", policy, "", "c", C, "", "fp", ""] });

it("a parent's delay starts when its children end, and applies only once", async () => {
  await hold("fp", "pgi", 4, "acme", 300);
  await q.advance(50);
  await q.edit("done", A, B, 1, C, 2);
  expect(await q.score("schedule", A)).toBe(START + 350);
  await q.advance(300);
  await q.claim();
  await register("fp", D);
  await q.act("PARK", { id: A, token: 1, timeout_ms: 900 });
  expect(await q.wakes(() => q.act("FDELIVER", { child_id: D, result: 3, parent_id: A }))).toBe(true);
  expect(await q.members("g:acme:pending")).toEqual([A]);
  expect(await q.members("schedule")).toEqual([]);
  expect(await q.field(A, "wait_until")).toBeNull();
});

it("a released parent has its priority, and wakes nobody in a paused queue", async () => {
  await hold("fp", "p", 4);
  await q.act("QPAUSE");
  expect(await q.wakes(() => q.edit("done", A, B, 1, C, 2))).toBe(false);
  expect(await q.score("pending", A)).toBe(4);
});

it("a completion that a batch repeats counts once", async () => {
  await hold("fp");
  expect(await q.edit("done", A, B, "first", B, "second")).toBe(1);
  expect(await openCount()).toBe("1");
  expect(await q.hash(`job:${A}:processed`)).toEqual({ [B]: "first" });
});

it.each([
  ["id", { [B]: "7" }],
  ["fp", { [B]: "7" }],
  ["rm", {}],
])("a child with the policy %s that fails and then completes counts once", async (policy, results) => {
  await q.active(A);
  await register(policy, B, C);
  await q.act("FFAIL", { child_id: B, error: "boom", policy: "id", parent_id: A });
  expect(await q.act("FFAIL", { child_id: B, error: "boom", policy: "id", parent_id: A })).toBe(0);
  await q.act("FDELIVER", { child_id: B, result: 7, parent_id: A });
  expect(await q.act("FFAIL", { child_id: B, error: "late", policy: "id", parent_id: A })).toBe(0);
  expect(await openCount()).toBe("1");
  expect(await q.hash(`job:${A}:processed`)).toEqual(results);
  expect(await q.hash(`job:${A}:unsuccessful`)).toEqual({});
  expect(await q.act("PARK", { id: A, token: 1, timeout_ms: 0 })).toBe(1);
});

it.each([
  ["co", 0, { [B]: "boom" }],
  ["id", 1, { [B]: "boom" }],
  ["rm", 1, {}],
])("a child that fails before it is registered as %s still gets that policy", async (policy, parked, ignored) => {
  await q.active(A);
  await register("fp", C);
  await q.act("FFAIL", { child_id: B, error: "boom", policy: "id", parent_id: A });
  expect(await register(policy, B)).toEqual([]);
  expect(await register(policy, B)).toEqual([]);
  expect(await openCount()).toBe("1");
  expect(await q.hash(`job:${A}:unsuccessful`)).toEqual(ignored);
  expect(await q.act("PARK", { id: A, token: 1, timeout_ms: 0 })).toEqual(parked);
});

it("a failure with `co` ends one wait, which neither a rerun uses up nor a replay repeats", async () => {
  await q.active(A);
  await register("co", B, C);
  await q.act("PARK", { id: A, token: 1, timeout_ms: 0 });
  await q.act("FFAIL", { child_id: B, error: "boom", policy: "id", parent_id: A });
  await q.claim();
  expect(
    await q.act("PARK", {
      id: A,
      token: 2,
      timeout_ms: 0,
      dead_n: 9,
      dead_ms: 0,
      result_ms: 0,
      lane: "hold",
      rerun: "rerun",
    }),
  ).toBe(0);
  expect(await q.act("PARK", { id: A, token: 2, timeout_ms: 0 })).toBe(0);
  await q.act("EXPECT", { id: A, token: 2, rest: [{ id: B, queue: "", policy: "co", substitute: "", key: "" }] });
  expect(await q.act("PARK", { id: A, token: 2, timeout_ms: 0 })).toBe(1);
});

it("a parent that `co` has started early can wait for the rest", async () => {
  await hold("co");
  await q.act("FFAIL", { child_id: B, error: "boom", policy: "id", parent_id: A });
  expect(await q.act("EXPECT", { id: A, rest: [B, C, D].flatMap((id) => [id, "", "fp", "", ""]) })).toEqual([C]);
  await q.claim();
  expect(await q.act("PARK", { id: A, token: 1, timeout_ms: 0 })).toBe(1);
});

it.each([
  ["fp", { [B]: "removed" }],
  ["co", { [B]: "removed" }],
  ["rm", {}],
])("the removal of a child with the policy %s neither starts nor fails its parent", async (policy, ignored) => {
  await hold(policy);
  expect(await q.events(() => q.act("FFAIL", { child_id: B, error: "removed", policy: "id", parent_id: A }))).toEqual(
    [],
  );
  expect(await q.state(A)).toBe("awaiting_children");
  expect(await q.hash(`job:${A}:unsuccessful`)).toEqual(ignored);
});

it("a required child whose own error is 'removed' fails its parent", async () => {
  await hold("fp");
  await q.act("FFAIL", { child_id: B, error: "removed", policy: "fp", parent_id: A });
  expect(await q.state(A)).toBe("dead");
});

it("a parent that waits for a dead child's retry stops waiting only if the child is discarded", async () => {
  await hold("fp");
  await q.command("HSET", `job:${A}:children`, B, "wt\0");
  expect(await q.act("FFAIL", { child_id: B, error: "boom", policy: "fp", parent_id: A })).toBe(0);
  expect(await openCount()).toBe("2");
  await q.act("FFAIL", { child_id: B, error: "a required child was removed", policy: "fp", parent_id: A });
  expect(await openCount()).toBe("1");
});

it("a parent that its child fails tells waiting callers, and loses its TTL", async () => {
  await hold("fp", "x", 900);
  await q.act("RESULT", { id: A, wait_ms: 500 });
  expect(
    await q.published("results", () => q.act("FFAIL", { child_id: B, error: "boom", policy: "fp", parent_id: A })),
  ).toEqual([A]);
  expect(await q.command("GET", `job:${A}:result`)).toBe("kboom");
  expect(await q.field(A, "expires")).toBeNull();
  expect(await q.field(A, "failed_child")).toBe(B);
});

it("a parent that its child fails frees its ordered lane and its deduplication ID", async () => {
  await q.act("GORDER", { group: "acme", mode: "on" });
  await q.active(A, "gd", "acme", "once");
  await q.add(D, "g", "acme");
  await register("fp", B);
  await q.act("PARK", { id: A, token: 1, timeout_ms: 0, dead_n: 9, dead_ms: 0, result_ms: 0, lane: "hold" });
  expect(await q.edit("lane", "acme")).toBe(1);
  expect(await q.wakes(() => q.act("FFAIL", { child_id: B, error: "boom", policy: "fp", parent_id: A }))).toBe(true);
  expect(await q.command("GET", "de:once")).toBeNull();
  await q.claim();
  expect(await q.state(D)).toBe("active");
});

it("a failed parent signals its own parent, even in the same queue", async () => {
  await q.act("HOLD", { n: 1, id: A, rest: [D, "", "fp"] });
  expect(
    await q.published("control", () => q.act("FFAIL", { child_id: B, error: "boom", policy: "fp", parent_id: A })),
  ).toEqual(["f"]);
  expect(await q.list("flow:outbox")).toEqual([`\0fail\0q\0${D}\0${A}\0fp\0boom`]);
});

it("a waiting parent with undos cleans up instead of being reported dead", async () => {
  await q.started(A);
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["clean_up", "declared"] });
  await register("fp", B);
  await q.act("PARK", { id: A, token: 1, timeout_ms: 0 });
  expect(await q.events(() => q.act("FFAIL", { child_id: B, error: "boom", policy: "fp", parent_id: A }))).toEqual([]);
  expect(await q.hash(`job:${A}`)).toMatchObject({ state: "pending", clean_up: "running", failed_child: B });
  expect(await q.journal(A)).toMatchObject({ dying: "boom" });
});

it.each([
  ["declared", 1, B],
  ["done", "dead", null],
])(
  "without dead jobs kept, a wait after a child's failure with the clean-up %s returns %s",
  async (cleanUp, reply, failedChild) => {
    await q.started(A);
    await q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["clean_up", cleanUp] });
    await register("fp", B);
    await q.act("FFAIL", { child_id: B, error: "boom", policy: "fp", parent_id: A });
    expect(await q.act("PARK", { id: A, token: 1, timeout_ms: 0, dead_n: 0 })).toEqual(reply);
    expect(await q.field(A, "failed_child")).toEqual(failedChild);
  },
);

it("a cancelled child fails only the parents that require it", async () => {
  await hold("co");
  await q.act("CHILD", { parent_id: A, policy: "co", id: B, rest: ["p", D, "far", "fp", "", "p", E, "far", "id", ""] });
  await q.act("CANCEL", { id: B, parents: "fail" });
  expect(await q.state(A)).toBe("awaiting_children");
  expect(await q.hash(`job:${A}:unsuccessful`)).toEqual({ [B]: "removed" });
  expect(await q.list("flow:outbox")).toEqual([
    `\0fail\0far\0${D}\0${B}\0fp\0a required child was cancelled`,
    `\0fail\0far\0${E}\0${B}\0id\0removed`,
  ]);
});

it("draining two required children reports their parent's death once", async () => {
  await hold("fp");
  for (const id of [B, C]) await q.act("CHILD", { parent_id: A, policy: "fp", id });
  const events = (await q.events(() => q.act("DRAIN", { budget: 10, lanes: 0, parents: "fail" }))) as {
    event: string;
  }[];
  expect(events.filter(({ event }) => event === "dead")).toEqual([
    { event: "dead", job: A, error: "a required child was removed" },
  ]);
});

it.each([
  ["processed", B, () => q.act("COMPLETE", { id: D, token: 1 })],
  ["failed", "boom", () => q.kill(D)],
  ["unsuccessful", "removed", () => q.act("REMOVE", { id: D, force: "force" })],
])("a substitute's outcome reaches a parent in its queue under the child's ID (%s)", async (key, value, end) => {
  await hold("fp");
  await q.active(D, "j", "cart");
  await q.act("CHILD", { parent_id: A, policy: "fp", shape: "j", id: B, rest: ["cart"] });
  await end();
  expect(await q.hash(`job:${A}:${key}`)).toEqual({ [B]: value });
});

it("registering a known child again records a substitute, and never erases it", async () => {
  await q.active(A);
  for (const substitute of ["", D, ""])
    await q.act("EXPECT", {
      id: A,
      token: 1,
      rest: [{ id: B, queue: "q", policy: "fp", substitute, key: "key" }, "w1"],
    });
  expect(await q.hash(`job:${A}:children`)).toEqual({ [B]: `fp\0\0${D}\0key` });
  expect(await openCount()).toBe("1");
  await expect(
    q.act("EXPECT", { id: A, token: 1, rest: [{ id: C, queue: "", policy: "fp", substitute: "", key: "" }, "w2"] }),
  ).rejects.toThrow("EMQSTALE");
});

it("only a dead parent skips children", async () => {
  await hold("fp");
  expect(await q.edit("skip", A, B, "skipped")).toBe(0);
  await q.act("FFAIL", { child_id: B, error: "boom", policy: "fp", parent_id: A });
  expect(await q.edit("skip", A, B, "one", C, "two")).toBe(2);
  expect(await q.hash(`job:${A}:unsuccessful`)).toEqual({ [B]: "one", [C]: "two" });
  expect(await q.hash(`job:${A}:failed`)).toEqual({});
});

it("only the current run forgets a child, and only a failed one", async () => {
  await q.active(A);
  await register("id", B, C);
  await q.act("FFAIL", { child_id: B, error: "boom", policy: "id", parent_id: A });
  expect(await q.edit("forget", A, B, 2)).toBe(0);
  expect(await q.edit("forget", A, C, 1)).toBe(0);
  expect(await q.edit("forget", A, B, 1)).toBe(1);
  expect(await register("id", B)).toEqual([B]);
  expect(await openCount()).toBe("2");
});

it("forgetting a required child erases only its failure", async () => {
  await q.active(A);
  await register("fp", B);
  await q.act("FFAIL", { child_id: B, error: "boom", policy: "fp", parent_id: A });
  expect(await q.edit("forget", A, B, 2)).toBe(0);
  expect(await q.edit("forget", A, B, 1)).toBe(1);
  expect(await q.hash(`job:${A}:failed`)).toEqual({});
  expect(Object.keys(await q.hash(`job:${A}:children`))).toEqual([B]);
  expect(await openCount()).toBe("1");
});

it("a parent abandons only the children whose first parent it is", async () => {
  await q.act("CHILD", { parent_id: A, policy: "fp", id: B });
  await q.act("CHILD", { parent_id: D, policy: "fp", id: C, rest: ["p", A, "", "fp", ""] });
  await q.edit("abandon", A, B, C);
  expect(await q.field(B, "abandoned")).toBe("1");
  expect(await q.field(C, "abandoned")).toBeNull();
});

it("`await` marks dead jobs too, and returns those with open children", async () => {
  await hold("fp");
  await q.active(B);
  await q.kill(B);
  await q.active(C);
  await q.act("COMPLETE", { id: C, token: 1, keep_n: 9 });
  expect(await q.edit("await", `${E}far`, A, B, C, D)).toEqual([A]);
  expect(await Promise.all([A, B, C, D].map((id) => q.field(id, "awaited_by")))).toEqual([
    `${E}far`,
    `${E}far`,
    null,
    null,
  ]);
});

it("`resume` makes a suspended workflow check its calls, and leaves a delayed job alone", async () => {
  await q.started(A);
  await q.act("SSAVE", { id: A, token: 1, write: 2, rest: ["w:calls", 1] });
  await q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 1 });
  await q.add(B, "i", 700);
  expect(await q.edit("resume", B)).toBe(0);
  expect(await q.wakes(() => q.edit("resume", A))).toBe(true);
  expect(await q.score("schedule", A)).toBe(START);
  expect(await q.command("HGET", `job:${A}:steps`, "w:calls")).toBeNull();
});

it.each([
  ["before it is wide", ["register", "end", "widen"] as const],
  ["once it is wide", ["widen", "register", "end"] as const],
  ["before they are registered", ["widen", "end", "register"] as const],
])("a wide parent's pages have children that end %s", async (_, order) => {
  const others = manyIds(201);
  const actions = {
    widen: () => register("fp", ...others),
    register: () => Promise.all([register("fp", B, C), register("id", D), register("rm", E)]),
    end: () =>
      Promise.all([
        q.act("FDELIVER", { child_id: B, result: 7, parent_id: A }),
        q.act("FFAIL", { child_id: C, error: "boom", policy: "fp", parent_id: A }),
        q.act("FFAIL", { child_id: D, error: "boom", policy: "id", parent_id: A }),
        q.act("FFAIL", { child_id: E, error: "boom", policy: "id", parent_id: A }),
      ]),
  };
  await q.active(A);
  for (const name of order) await actions[name]();
  expect(await q.act("FPAGE", { id: A, state: "done", offset: 0, limit: 5 })).toEqual([1, [B, "fp\0"]]);
  expect(await q.act("FPAGE", { id: A, state: "failed", offset: 0, limit: 5 })).toEqual([1, [C, "fp\0"]]);
  expect(await q.act("FPAGE", { id: A, state: "ignored", offset: 0, limit: 5 })).toEqual([1, [D, "id\0"]]);
  expect(await q.act("FPAGE", { id: A, state: "forgotten", offset: 0, limit: 5 })).toEqual([1, [E, "-\0"]]);
  expect(await q.act("FPAGE", { id: A, state: "open", offset: 200, limit: 5 })).toEqual([201, [others[200], "fp\0"]]);
});

it("a batch of over 200 completions keeps each result with its child", async () => {
  const results = manyIds(203).flatMap((id, index) => [id, String(index)]);
  await q.active(A);
  await register("fp", B, ...manyIds(203));
  expect(await q.edit("done", A, ...results)).toBe(203);
  expect(await q.hash(`job:${A}:processed`)).toEqual(recordOf(results));
  expect(await openCount()).toBe("1");
});
