/** Job options, substitutes and links when flow jobs are added (docs/protocol/flows.md). */

import { describe, expect, it } from "vitest";
import { A, B, BASE, C, D, E, manyIds, START, type Value } from "../raw-queue.ts";
import { useStoreScene } from "../store-scene.ts";

const q = useStoreScene();

const child = (id: string, shape = "", ...rest: Value[]) =>
  q.act("CHILD", { parent_id: A, parent_queue: "far", policy: "fp", shape, id, payload: "data", rest });
const step = (...values: Value[]) => ["child", values.length, ...values];

/** Adds the parent A. Each child is its policy, shape, ID, payload and values. */
async function flow(...children: Value[][]): Promise<unknown> {
  const keys = [`job:${A}`, "pending", "", ...children.map((each) => `job:${each[2]}`)].map((key) => BASE + key);
  return await q.engine.act("FLOW", keys, ["", A, "", children.length, ...children.flat()].map(String));
}

describe.each([
  ["FLOW", (shape: string, values: Value[]) => flow(...[B, C].map((id) => ["fp", shape, id, "", ...values]))],
  [
    "FADD",
    (shape: string, values: Value[]) =>
      q.act("FADD", { rest: [B, C].flatMap((id) => step(A, "", "fp", shape, id, "", ...values)) }),
  ],
])("siblings that %s adds", (_, add) => {
  it.each([
    ["p", [4], "pending", 4],
    ["npo", ["sync", 4, "{}"], "pending", 4],
    ["pg", [4, "acme"], "g:acme:pending", 4],
    ["a", [START + 70], "schedule", START + 70],
    ["i", [70], "schedule", START + 70],
    ["x", [300], "ttl", START + 300],
    ["ix", [70, 300], "ttl", START + 370],
    ["xc", [300, 2], "ttl", START + 300],
    ["xf", [300, 1], "ttl", START + 300],
    ["e", [900], "deadlines", START + 900],
    ["ey", [900, "red\0"], "deadlines", START + 900],
  ])("with the letters %s and values %j are in %s", async (shape, values, key, score) => {
    expect(await q.wakes(() => add(shape, values))).toBe(true);
    expect(await q.score(key, B)).toEqual(score);
    expect(await q.score(key, C)).toEqual(score);
  });

  it("are indexed by their tags", async () => {
    await add("ny", ["sync", "red\0"]);
    expect(await q.members("gindex:tags")).toEqual([`red\0${B}`, `red\0${C}`]);
  });

  it.each([
    ["cf", [3, 1]],
    ["xcf", [300, 3, 1]],
  ])("go ahead of an older job with LIFO (%s)", async (shape, values) => {
    await q.add(E);
    await add(shape, values);
    await q.claim();
    expect(await q.hash(`job:${C}`)).toMatchObject({ state: "active", cost: "3", lifo: "1" });
  });

  it("keep both their place and their delay in an ordered lane", async () => {
    await q.act("GORDER", { group: "acme", mode: "on" });
    await add("gi", ["acme", 70]);
    expect(await q.hash(`job:${B}`)).toMatchObject({ state: "pending", due: String(START + 70) });
    await q.claim();
    expect(await q.members("active")).toEqual([]);
    await q.advance(70);
    await q.claim();
    expect(await q.members("active")).toEqual([B]);
  });

  it("count towards their lane's backlog while they are delayed", async () => {
    await q.act("GCAP", { group: "acme", cap: 2 });
    await add("gi", ["acme", 70]);
    await q.add(D, "g", "acme");
    expect(await q.state(D)).toBeNull();
  });

  it.each([
    ["n", ["sync"], { state: "pending", name: "sync" }],
    ["gi", ["acme", 70], { state: "scheduled", lane: "acme" }],
  ])("are announced to listeners (%s)", async (shape, values, fields) => {
    const events = await q.events(() => add(shape, values));
    expect(events.slice(-2)).toEqual([B, C].map((job) => ({ event: "added", job, ...fields })));
  });
});

it("neighbours in a flow keep their own policy and options", async () => {
  await flow(
    ["fp", "np", B, "b", "x", 4],
    ["id", "np", C, "c", "x", 4],
    ["id", "np", D, "d", "x", 7],
    ["id", "np", E, "e", "y", 7],
  );
  expect(await q.field(C, "parent_policy")).toBe("id");
  expect(await q.score("pending", D)).toBe(7);
  expect(await q.field(E, "name")).toBe("y");
});

it("a flow is refused whole if a later child's lane is full", async () => {
  await q.act("GCAP", { group: "acme", cap: 1 });
  await expect(flow(["fp", "", B, ""], ["fp", "g", C, "", "acme"], ["fp", "g", D, "", "acme"])).rejects.toThrow(
    "no room in lane acme",
  );
  expect(await q.state(B)).toBeNull();
});

it("a batch neither overwrites an existing sibling nor adds a repeated one twice", async () => {
  const add = (...ids: string[]) => q.act("FADD", { rest: ids.flatMap((id) => step(A, "", "fp", "", id, "new")) });
  await q.add(C);
  expect(await add(B, C)).toEqual([1, 0]);
  expect(await q.field(C, "payload")).toBe("data");
  expect(await add(D, E, E)).toEqual([1, 1, 0]);
});

it("siblings in a batch keep their second parent", async () => {
  await q.act("FADD", { rest: [B, C].flatMap((id) => step(A, "", "fp", "", id, "", "p", D, "far", "co", "")) });
  expect(await q.hash(`job:${C}:parents`)).toEqual({ [D]: "id\0far" });
});

it("a batch goes on after a step whose substitute would be its own parent", async () => {
  await q.add(A, "j", "cart");
  expect(
    await q.act("FADD", { rest: [...step(A, "", "fp", "j", B, "", "cart"), ...step(A, "", "fp", "", C, "")] }),
  ).toEqual(["EMQSTATE job is its own parent", 1]);
});

it("a child's deduplication ID expires after its TTL, and its alias does not", async () => {
  await child(B, "dtj", "once", 400, "cart");
  expect(await q.command("PTTL", "de:once")).toBe(400);
  expect(await q.command("PTTL", "de:cart")).toBe(-1);
  expect(await child(C, "d", "once")).toEqual([2, B]);
});

it("a child with only an alias announces it, and frees it when it is deleted", async () => {
  expect(await q.events(() => child(B, "j", "cart"))).toMatchObject([{ alias: "cart" }]);
  await q.claim();
  await q.act("COMPLETE", { id: B, token: 1 });
  expect(await q.command("GET", "de:cart")).toBeNull();
});

it.each([
  ["dead", `\0fail\0far\0${A}\0${C}\0fp\0boom`],
  ["completed", `far\0${A}\0${C}\0yes`],
])("a %s job substitutes by alias and signals at once, but not by deduplication ID", async (state, signal) => {
  await q.active(B, "dtj", "once", 400, "cart");
  await (state === "dead" ? q.kill(B) : q.act("COMPLETE", { id: B, token: 1, result: "yes", keep_n: 9 }));
  expect(await q.published("control", () => child(C, "j", "cart"))).toEqual(["f"]);
  expect(await q.list("flow:outbox")).toEqual([signal]);
  expect(await child(D, "d", "once")).toBe(1);
});

it.each([
  ["j", "by-alias"],
  ["d", "by-dedup"],
])(
  "a substitute by the letter %s leaves the receipt %s, and reports under the ID that its parent knows",
  async (letter, receipt) => {
    await q.active(B, letter, "cart");
    await child(C, letter, "cart", "new", D, 600, "by-alias", "by-dedup");
    expect(await q.command("GET", `de:${receipt}`)).toBe(B);
    expect(await q.command("PTTL", `de:${receipt}`)).toBe(600);
    await q.act("COMPLETE", { id: B, token: 1 });
    expect(await q.list("flow:outbox")).toEqual([`far\0${A}\0${D}\0${D}`]);
  },
);

it("one job that substitutes for two children of a parent reports each once", async () => {
  await child(B, "j", "cart");
  for (const id of [C, C, B]) await child(id, "j", "cart");
  await q.claim();
  await q.act("COMPLETE", { id: B, token: 1, result: "yes" });
  expect(await q.list("flow:outbox")).toEqual([B, C].map((id) => `far\0${A}\0${id}\0yes`));
});

it("an existing job gains two parents in one call", async () => {
  await q.active(B);
  await child(B, "", "p", C, "", "id", "");
  await q.kill(B);
  expect(await q.list("flow:outbox")).toEqual([`\0fail\0far\0${A}\0${B}\0fp\0boom`, `\0fail\0q\0${C}\0${B}\0id\0boom`]);
});

it("a generated ID is a repeat only for the same parent, queue and known ID", async () => {
  const hold = (parent: string, queue: string, known: string) =>
    q.act("HOLD", { n: 1, id: B, rest: [parent, queue, "fp", "new", known, "", "", ""] });
  expect(await hold(A, "q", D)).toBe(1);
  expect(await hold(A, "", D)).toBe(0);
  expect(await hold(A, "far", D)).toBe(-1);
  expect(await hold(C, "", D)).toBe(-1);
  expect(await hold(A, "", E)).toBe(-1);
});

it.each(["HOLD", "CHILD"])(
  "a new job from %s is known to its second parent by the same ID as to its first",
  async (verb) => {
    const clauses = ["p", C, "q", "rm", "", "new", D, "", "", ""];
    await (verb === "HOLD"
      ? q.act("HOLD", { n: 1, id: B, rest: [A, "far", "fp", ...clauses] })
      : child(B, "", ...clauses));
    expect(await q.field(B, "parent_as")).toBe(D);
    expect(await q.hash(`job:${B}:parents`)).toEqual({ [`${C}\0${D}`]: "id\0" });
  },
);

it.each([
  ["active", [], A],
  ["dead", [], A],
  ["completed", [`far\0${A}\0${C}\0yes`], null],
])("a link to a %s job signals %j", async (state, signals, parent) => {
  await q.active(B);
  if (state === "dead") await q.kill(B);
  if (state === "completed") await q.act("COMPLETE", { id: B, token: 1, result: "yes", keep_n: 9 });
  expect(await q.edit("link", B, C, A, "far", "fp")).toBe(1);
  expect(await q.list("flow:outbox")).toEqual(signals);
  expect(await q.field(B, "parent")).toEqual(parent);
  expect(await q.field(B, "parent_as")).toEqual(parent === null ? null : C);
});

it("a job takes 1000 further parents and no more", async () => {
  await child(B);
  await q.command("HSET", `job:${B}:parents`, ...manyIds(999).flatMap((id) => [id, "fp\0"]));
  expect(await q.edit("link", B, B, C, "", "fp")).toBe(1);
  expect(await q.edit("link", B, B, D, "", "fp")).toBe(0);
  expect(await q.edit("link", B, B, C, "", "fp")).toBe(1);
});
