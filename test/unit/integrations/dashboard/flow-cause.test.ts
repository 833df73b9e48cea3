/** What holds up a flow, in the list of flows and in its graph. */

/* oxlint-disable typescript/no-unsafe-assignment, typescript/no-unsafe-call -- responses are untyped JSON */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return, typescript/no-unsafe-argument */

import { describe, expect, it, onTestFinished } from "vitest";
import { defineQueue, FlowProducer } from "../../../../src/index.ts";
import { arrange, collapse, focusOf } from "../../../../ui/dashboard/view/flow-layout.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { pageOf } from "./page-of.ts";

const fail = () => Promise.reject(new Error("HTTP 503"));
const node = (name: string, queueName: string, ...children: object[]) => ({ name, queueName, children });
const many = <Item>(length: number, item: Item) => Array.from({ length }, () => item);

function setup() {
  const world = openWorld();
  const flows = new FlowProducer({ connection: world.connection });
  onTestFinished(() => flows.close());
  const add = async (flow: object) => (await flows.add(flow as never)).job.id;
  return { world, add, ...pageOf(world, undefined) };
}

describe("a child in an ordered lane", () => {
  const ONCE = { opts: { attempts: 1 } };
  const syncs = defineQueue("syncs", {
    jobs: { part: {}, dies: ONCE, retries: { opts: { attempts: 2, backoff: "1h" } } },
    workflows: { blocks: { ...ONCE, ifExhausted: "block" }, sleeps: {}, calls: {} },
    lane: () => "tenant",
  });
  const others = defineQueue("others", { jobs: { unserved: {}, later: { opts: { delay: "1h" } } } });

  it.each([
    ["blocks", undefined, { name: "blocks", problem: "blocked" }],
    ["dies", undefined, { name: "dies", problem: "dead" }],
    ["calls", "unserved", { name: "unserved", problem: "no-workers" }],
    ["calls", "later", undefined],
    ["retries", undefined, undefined],
    ["sleeps", undefined, undefined],
  ] as const)("behind a job that %s %s is stuck because of %j", async (first, called, behind) => {
    const { world, add, get } = setup();
    const queue = world.queue(syncs);
    await queue.lane("tenant").ordered(true);
    const handlers = syncs.handlers({
      part() {},
      dies: fail,
      retries: fail,
      blocks: (_, { step }) => step.run("call", fail),
      sleeps: (_, { step }) => step.sleep("pause", "1h"),
      calls: (_, { step }) => step.call("call", others.job(called, {})),
    });
    world.worker(syncs, handlers).on("failed", () => {});
    await queue.add(first, {});
    await world.clock.advance("1s");
    const id = await add(node("report", "reports", syncs.job("part", {})));
    await world.clock.advance("1s");
    const [{ status, cause }] = (await get("flows", { search: id })).rows;
    expect({ status, ...cause }).toMatchObject({ name: "part", status: behind ? "stuck" : "running" });
    expect(cause.behind).toEqual(behind && expect.objectContaining(behind));
  });

  it("is not stuck behind a holder whose own child waits in that lane", async () => {
    const { world, add, get } = setup();
    await world.queue("q").lane("tenant").ordered(true);
    const later = { name: "later", queueName: "q", data: {}, opts: { delay: "1h" } };
    world.worker("q", (_, { step }) => step.call("call", later));
    await world.queue("q").add("first", {}, { lane: "tenant" });
    await world.clock.advance("1s");
    await add(node("report", "reports", { name: "part", queueName: "q", opts: { lane: "tenant" } }));
    await world.clock.advance("1s");
    expect((await get("flows")).rows).toMatchObject([{ status: "running" }, { status: "running" }]);
  });
});

it("stuck and dead flows are on the first page beside 25,000 delayed jobs", { tags: "slow" }, async () => {
  const { world, add, get } = setup();
  await world.queue("a").addBulk(many(25_000, { name: "remind", data: {}, opts: { delay: "1d" } }));
  const unserved = { name: "pdf", queueName: "unserved", data: {} };
  world.worker("b", (_, { step }) => step.call("call", unserved));
  world.worker("failing", fail, { attempts: 1 }).on("failed", () => {});
  await world.queue("b").add("workflow", {});
  await add(node("broken", "b", node("scan", "failing")));
  await world.clock.advance("1s");
  expect(await get("flows")).toEqual({
    rows: [expect.objectContaining({ name: "broken" }), expect.objectContaining({ name: "workflow", status: "stuck" })],
  });
});

it.for([
  ["child", (last: object) => last],
  ["grandchild", (last: object) => node("chapter", "books", last)],
] as const)("a flow with 200 open children shows the stuck %s", { tags: "slow" }, async ([, wrap]) => {
  const { world, add, get } = setup();
  const healthy = wrap({ name: "page", queueName: "books", opts: { delay: "1h" } });
  const id = await add(node("book", "books", ...many(199, healthy), wrap(node("pdf", "unserved"))));
  await world.clock.advance("1s");
  expect((await get("flows")).rows).toMatchObject([{ status: "stuck", cause: { name: "pdf" } }]);
  const graph = await get("flow", { queue: "books", id });
  expect(graph.isTruncated).toBe(true);
  expect(focusOf(collapse(graph), id)).toMatchObject({ name: "pdf", problem: "no-workers" });
  const stuck = graph.nodes.find(({ name }) => name === "pdf");
  const [[, parent]] = graph.edges.filter(([from]) => from === stuck.key);
  const { centreOf } = arrange(collapse(graph), false);
  expect(centreOf(stuck.key).y).toBe(centreOf(parent).y);
});
