/** The lists that span queues, and the search for the job that holds up a flow. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- responses are untyped JSON */

import { expect, it, onTestFinished } from "vitest";
import { FlowProducer, Queue, Worker } from "../../../../src/index.ts";
import { createDashboard } from "../../../../src/integrations/dashboard/index.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";

function setup(queues?: string[]) {
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const connection = new EmbeddedEngine({ ports: { ...nodePorts(), logger } });
  const parts = [];
  const own = (part) => parts[parts.push(part) - 1];
  const dashboard = own(createDashboard({ connection, authorize: () => true, queues }));
  onTestFinished(async () => {
    await Promise.all(parts.map((part) => part.close({ timeout: 0 })));
    await connection.close();
  });
  const get = async (name: string, input = {}) => {
    const url = `http://localhost/_api/${name}?input=${encodeURIComponent(JSON.stringify(input))}`;
    return await (await dashboard.fetch(new Request(url))).json();
  };
  return {
    connection,
    get,
    flows: own(new FlowProducer({ connection })) as FlowProducer,
    queue: (name: string) => own(new Queue(name, { connection })) as Queue,
    worker: (name: string, handler) => own(new Worker(name, handler, { connection, attempts: 1 })) as Worker,
  };
}

const node = (name: string, queueName: string, ...children) => ({ name, queueName, children });

async function incident(queues?: string[]) {
  const world = setup(queues);
  const { flows, queue, worker } = world;
  await queue("held").pause();
  await flows.add(node("busy", "reports", node("slow", "slow")));
  await flows.add(node("orphan", "reports", node("slow", "slow"), node("page", "pages", node("pdf", "unserved"))));
  await flows.add(node("halted", "invoices", node("mail", "held")));
  const { job } = await flows.add(node("broken", "invoices", node("part", "pages", node("scan", "failing"))));
  await queue("failing").add("alone", {});
  const slow = worker("slow", (_, { signal }) => new Promise((resolve) => signal.addEventListener("abort", resolve)));
  worker("failing", () => Promise.reject(new Error("unreadable")));
  await slow.waitUntilReady();
  await expect.poll(() => job.getState(), { timeout: 30_000 }).toBe("dead");
  await expect.poll(() => queue("slow").workers(), { timeout: 30_000 }).toHaveLength(1);
  return { ...world, deadId: job.id };
}

it("lists dead and stuck flows first, each with the job that holds it up", async () => {
  const { get, deadId } = await incident();
  const list = async (input) =>
    (await get("flows", input)).rows.map(({ name, status, cause }) => [name, status, cause.name, cause.problem]);
  const [broken, orphan, halted, busy] = [
    ["broken", "dead", "scan", "dead"],
    ["orphan", "stuck", "pdf", "no-workers"],
    ["halted", "stuck", "mail", "paused"],
    ["busy", "running", "slow", undefined],
  ];
  expect(await list({})).toEqual([broken, expect.any(Array), expect.any(Array), busy]);
  expect(await list({ status: "dead" })).toEqual([broken]);
  expect((await list({ status: "stuck" })).sort()).toEqual([halted, orphan]);
  expect(await list({ status: "stuck", search: "REPORTS" })).toEqual([orphan]);
  expect(await list({ search: deadId })).toEqual([broken]);
  const { failedChild } = await get("job", { queue: "invoices", id: deadId });
  expect(failedChild).toMatchObject({ name: "scan", queueName: "failing" });
});

it("names no job of a queue that is not shown", async () => {
  const { get, deadId } = await incident(["invoices", "pages"]);
  const shown = [await get("flows"), await get("job", { queue: "invoices", id: deadId })];
  expect(shown[1].failedChild).toMatchObject({ name: "part" });
  expect(JSON.stringify(shown)).not.toMatch(/"(?:scan|mail|failing|held)"/);
});

it("pages through the jobs of all queues, and rejects an invalid cursor", async () => {
  const { get, queue } = setup();
  const names = ["a", "b", "c"].flatMap((name) => Array.from({ length: 70 }, (_, n) => `${name}-${n}`));
  for (const name of "abc")
    await queue(name).addBulk(names.filter((job) => job[0] === name).map((job) => ({ name: job, data: {} })));
  const seen = [];
  let page = { cursor: undefined, rows: [] };
  do {
    page = await get("allJobs", { state: "pending", cursor: page.cursor });
    expect(page.rows.length).toBeLessThan(100);
    seen.push(...page.rows.map(({ name }) => name));
  } while (page.cursor !== undefined);
  expect(seen).toEqual(names);
  expect(await get("allJobs", { state: "pending", cursor: "[1]" })).toMatchObject({ code: "invalid_option" });
});
