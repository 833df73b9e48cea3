/** Failures show before any job is dead, and one lane can be followed across queues. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- responses are untyped JSON */

import { expect, it } from "vitest";
import { CONTEXT } from "../../../../src/features/queue/queue-context.ts";
import type { Handler } from "../../../../src/index.ts";
import type { DashboardOptions } from "../../../../src/integrations/dashboard/index.ts";
import { TextRedactor } from "../../../../src/integrations/dashboard/text-redactor.ts";
import { WaitingCensus } from "../../../../src/integrations/dashboard/waiting-census.ts";
import { stepWorld } from "../../../support/worlds/test-world.ts";
import { failing } from "../../features/steps/step-functions.ts";
import { pageOf } from "./page-of.ts";

function failedFetch(cause: unknown): never {
  throw new TypeError("fetch failed", { cause: new Error(String(cause)) });
}

function failWithCode(code: unknown): never {
  throw Object.assign(new Error("Not charged"), { code });
}

const HANDLERS: Record<string, Handler> = {
  fine() {},
  fetch: ({ data }) => failedFetch(data),
  fetchStep: ({ data }, { step }) => step.run("post", () => failedFetch(data)),
  coded: ({ data }) => failWithCode(data),
  codedStep: ({ data }, { step }) => step.run("pay", () => failWithCode(data)),
  mail: failing("SMTP is down"),
  other: failing("secret problem"),
  flow: (_, { step }) => step.run("send", failing("SMTP is down")),
  async agent(_, { step }) {
    for (const name of ["a", "b", "c"]) await step.run(name, () => {});
    await step.run("flaky", ({ attempt }) => attempt === 1 && failing("once")(), { backoff: 0 });
    await step.sleep("rest", "1d");
  },
  sleeper: (_, { step }) => step.sleep("trial", "14d"),
  parent: async (_, { step }) => {
    await step.call("send-invoice", { queueName: "invoices", name: "invoice" });
    await step.sleep("trial", "14d");
  },
};

function setup(options: Partial<DashboardOptions> = {}) {
  const site = stepWorld(HANDLERS, {
    queue: { defaultJobOptions: { attempts: 50, backoff: "1h" } },
    worker: { concurrency: 20 },
  });
  return {
    ...site,
    ...pageOf(site.world, "q", options),
    /** Runs jobs, and waits until the worker has reported their statistics. */
    async run(...names: string[]) {
      await site.queue.addBulk(names.map((name) => ({ name, data: {} })));
      await site.world.clock.advance("11s");
    },
  };
}

const times = (length: number, name: string) => Array.from({ length }, () => name);

it.each(["mail", "flow"])("the failed attempts of %s count as retrying before any job is dead", async (name) => {
  const { get, run } = setup();
  await run(...times(30, "fine"), ...times(6, name));
  expect(await get("queue")).toMatchObject({ counts: { dead: 0, retrying: 6 } });
});

it("steps that succeed count too, although their workflow has not finished", async () => {
  const { run, queue } = setup();
  await run("agent");
  expect((await queue.getStats()).total).toMatchObject({ completed: 0, failed: 0, steps: { completed: 4, failed: 1 } });
});

it("reports due jobs without a worker", async () => {
  const { get, queue, worker, world } = setup();
  await queue.add("fine", {}, { delay: "1m" });
  await worker.close();
  expect(await get("queue")).toMatchObject({ lacksWorkers: false });
  await world.clock.advance("1m");
  expect(await get("queue")).toMatchObject({ lacksWorkers: true, counts: { pending: 0 } });
});

it("groups retrying jobs and steps by error, and retries only that group", async () => {
  const { get, post, run, queue, world } = setup();
  await run("mail", "mail", "flow", "other", "sleeper");
  const { retrying, groups } = await get("failures");
  expect([groups, retrying.total]).toEqual([[], 4]);
  expect(retrying.groups).toMatchObject([
    { cause: "Error: SMTP is down", count: 3, steps: ["send"] },
    { cause: "Error: secret problem", count: 1 },
  ]);
  const group = { queue: "q", state: "retrying", cause: "Error: SMTP is down" };
  const { until } = await get("count", { ...group, change: "promote" });
  const { count } = await post("bulk", { ...group, change: "promote", until });
  await world.clock.advance(10);
  const runs = (await queue.searchJobs({})).jobs.map(({ name, attempts }) => `${name} ${attempts}`);
  expect([count, runs.sort()]).toEqual([3, ["flow 2", "mail 2", "mail 2", "other 1", "sleeper 1"]]);
  // They have failed again, but a colleague's action with the same count leaves them alone.
  expect(await post("bulk", { ...group, change: "promote", until })).toMatchObject({ count: 0 });
  expect(await post("bulk", { ...group, change: "remove", until })).toMatchObject({ code: "invalid_option" });
});

it("redacts the error of a retrying step", async () => {
  const { get, run } = setup({ redact: true });
  await run("flow", "other");
  const pages = [
    await get("failures"),
    await get("jobs", { queue: "q", state: "retrying" }),
    await get("allJobs", { queue: undefined }),
  ];
  pages.push(await get("job", { queue: "q", id: pages[1].jobs.find(({ name }) => name === "flow").id }));
  expect(pages[3]).toMatchObject({ isRetrying: true, stepError: "Error: [redacted]" });
  expect([pages[0].retrying.total, pages[1].jobs.length, pages[2].rows.length]).toEqual([2, 2, 2]);
  expect(JSON.stringify(pages)).not.toMatch(/SMTP|secret/);
});

it("lists one lane across queues, in several states, with each job once", async () => {
  const { get, queue, world } = setup();
  const idle = world.queue("idle");
  for (const lane of ["acme", "other"]) {
    for (const name of ["fine", "mail", "sleeper"]) await queue.add(name, {}, { lane });
    await idle.add("report", {}, { lane });
  }
  await world.clock.advance(10);
  const list = async (...states: string[]) => {
    const { rows } = await get("allJobs", { queue: undefined, lane: "acme", ...(states.length > 0 && { states }) });
    return rows.map((row: Record<string, string>) => `${row["queue"]} ${row["name"]} ${row["lane"]}`).sort();
  };
  expect(await list()).toEqual(["idle report acme", "q fine acme", "q mail acme", "q sleeper acme"]);
  expect(await list("retrying", "pending")).toEqual(["idle report acme", "q mail acme"]);
  expect(await list("retrying", "scheduled")).toEqual(["q mail acme", "q sleeper acme"]);
});

it("the flow graph labels a deleted child with the step that called it", async () => {
  const { get, queue, world } = setup();
  world.worker("invoices", () => {}, { removeOnComplete: true });
  const { id } = await queue.add("parent", {});
  await world.drain();
  const { nodes } = await get("flow", { queue: "q", id });
  expect(nodes.map(({ name }: { name: string }) => name)).toEqual(["parent", "send-invoice"]);
});

it("groups that share a headline are told apart by their innermost cause, also after a step or a deadline", async () => {
  const { get, queue, world } = setup();
  const causes = ["certificate has expired", "connect ECONNREFUSED"];
  for (const cause of causes) {
    await queue.add("fetch", cause);
    await queue.add("fetch", cause, { deadline: "1s" });
    await queue.add("fetchStep", cause, { attempts: 1 });
  }
  await world.clock.advance("3m");
  const { groups, retrying } = await get("failures");
  const labels = (list: { cause: string }[]) => list.map(({ cause }) => cause).sort();
  const expected = (headline: string) => causes.map((cause) => `${headline} (caused by Error: ${cause})`);
  expect(labels(retrying.groups)).toEqual(expected("TypeError: fetch failed"));
  expect(labels(groups)).toEqual([
    ...expected('EchoMQError: Step "post" failed: fetch failed').map((text) => `${text} (TypeError)`),
    ...expected("deadline exceeded (caused by TypeError: fetch failed)"),
  ]);
  const [cause] = expected("TypeError: fetch failed");
  const request = { queue: "q", state: "retrying", change: "promote", cause };
  expect(await pageOf(world, "q").bulk(request)).toMatchObject({ count: 1 });
});

it("many hosts that cannot be resolved are one group", async () => {
  const { get, queue, world } = setup();
  for (const host of "abcdefghijklmnopq") await queue.add("fetch", `getaddrinfo ENOTFOUND ${host}.example`);
  await world.clock.advance("11s");
  expect((await get("failures")).retrying.groups).toMatchObject([{ count: 17 }]);
});

it("a cause is not shown while errors are redacted", async () => {
  const { get, queue, world } = setup({ redactText: true });
  await queue.add("fetch", "secret host");
  await world.clock.advance("11s");
  const failures = await get("failures");
  expect(failures.retrying.groups).toHaveLength(1);
  expect(JSON.stringify(failures)).not.toContain("secret");
});

it.each([
  ["coded", {}],
  ["codedStep", {}],
  ["coded", { redact: true }],
])("one message of %s with two codes is two groups, with %j", async (name, options) => {
  const { get, queue, world } = setup(options);
  for (const code of ["card/declined", "card/declined", "P1001"])
    for (const attempts of [1, 2]) await queue.add(name, code, { attempts });
  await world.clock.advance("11s");
  const { retrying, ...dead } = await get("failures");
  for (const [state, { groups }] of Object.entries({ dead, retrying })) {
    expect(groups).toMatchObject([{ count: 2 }, { count: 1 }]);
    for (const { cause, count } of groups) expect(await get("count", { state, cause })).toMatchObject({ count });
    expect(JSON.stringify(groups).includes("card/declined")).toBe(!("redact" in options));
  }
});

it("redaction keeps statuses and the codes of a JSON body apart, without showing them", async () => {
  const { get, queue, world } = setup({ redact: true });
  for (const cause of ["HTTP 402 for ada", "HTTP 402 for bob", "HTTP 503", '{"code":"declined"}', '{"code":"down"}'])
    await queue.add("fetch", cause);
  await world.clock.advance("11s");
  const { groups } = (await get("failures")).retrying;
  expect(groups.map(({ count }) => count)).toEqual([2, 1, 1, 1]);
  expect(JSON.stringify(groups)).not.toMatch(/HTTP|declined/);
});

it("a retrying group leaves out the blocked workflows that have its error, and so do its actions", async () => {
  const { queue, world } = stepWorld(HANDLERS, { worker: { workflows: { flow: { ifExhausted: "block" } } } });
  const { get } = pageOf(world, "q");
  for (const backoff of ["1s", "1h"] as const) await queue.add("flow", {}, { attempts: 2, backoff });
  await world.clock.advance("11s");
  const { retrying, blocked } = await get("failures");
  expect([retrying.groups, blocked.groups]).toMatchObject([[{ count: 1 }], [{ count: 1 }]]);
  expect(await get("count", { state: "retrying", cause: retrying.groups[0].cause })).toMatchObject({ count: 1 });
  const filter = { state: "scheduled", blocked: true, cause: blocked.groups[0].cause };
  expect(await get("count", filter)).toMatchObject({ count: 1 });
});

it.each(["the dashboard", "another process"])("a dead job leaves its group when %s cancels it", async (by) => {
  const { queue, run, get, bulk, world } = setup();
  const { id } = await queue.add("mail", {}, { attempts: 1 });
  await queue.add("mail", {}, { attempts: 1 });
  await run();
  const [{ cause, count }] = (await get("failures")).groups;
  if (by === "the dashboard") await bulk({ change: "cancel", ids: [id] });
  else await queue.cancel(id).then(() => world.clock.advance("10s"));
  expect([count, await get("failures")]).toMatchObject([2, { total: 1, groups: [{ count: 1 }] }]);
  expect(await get("count", { state: "dead", cause })).toMatchObject({ count: 1 });
});

it("counts every retrying job, however many have a later error", { tags: "slow" }, async () => {
  const { get, queue, run } = setup();
  for (const [data, length] of Object.entries({ A: 300, B: 400, C: 1000 })) {
    await queue.addBulk(Array.from({ length }, () => ({ name: "coded", data })));
    await run();
  }
  const groups = [1000, 400, 300].map((count) => ({ count, mayHaveMore: false }));
  expect((await get("failures")).retrying).toMatchObject({ total: 1700, groups });
});

it("a count of retrying jobs goes on with each request, and the next one shows the last until it ends", async () => {
  const { queue, run, world } = setup();
  await run(...times(260, "mail"));
  const limits = { jobs: 100, bytes: 1e9, tallies: 10 };
  const census = new WaitingCensus(
    queue[CONTEXT].engine,
    new TextRedactor({ authorize: () => true }),
    "retrying",
    limits,
  );
  async function after(ms: number) {
    world.clock.shift(ms);
    const [{ size, isWhole, isCounting }] = await census.count(["q"]);
    return `${size}${isWhole ? "" : "+"}${isCounting ? " counting" : ""}`;
  }
  expect([await after(0), await after(0), await after(2000)]).toEqual(["250+ counting", "250+ counting", "260"]);
  await run("other");
  expect([await after(0), await after(2000), await after(31_000)]).toEqual(["260 counting", "261", "250+ counting"]);
});
