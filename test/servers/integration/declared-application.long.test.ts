/** An application with a shared limiter, ordered webhooks and approvals needs nothing but its definitions. */

import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import type * as Package from "../../../src/index.ts";
import type * as Testing from "../../../src/integrations/testing/index.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { ToolProcess } from "./cli/tool-process.ts";
import { closing, ownServer } from "./connection/everyday-use.ts";
import { echomq, root } from "./sandbox/sandboxed.ts";

const APPLICATION = `
import { defineQueue, Limiter, Worker } from "echomq";
import { z } from "zod";
export { createTestWorld } from "echomq/testing";

const event = z.object({ tenant: z.string(), n: z.number() });
export const hooks = defineQueue("hooks", {
  jobs: { deliver: { data: event, opts: { backoff: "100ms" } } },
  lane: (data) => data.tenant,
  limits: { lanes: { ordered: true } },
});
export const notes = defineQueue("notes", {
  workflows: { review: { data: event, messages: { decision: z.object({ approved: z.boolean() }) } } },
  lane: (data) => data.tenant,
});

export function startWorkers({ connection, now, sleep, report }) {
  const provider = new Limiter("provider", { connection, concurrency: 2 });
  const call = (context, what) => provider.run(context, async () => {
    const start = now();
    await sleep(30);
    report({ what, start, end: now() });
  });
  const options = { connection, concurrency: 10 };
  return [
    new Worker(hooks, hooks.handlers({
      async deliver({ data, attempt }, context) {
        if (data.n === 1 && attempt === 1) throw new Error("The receiver is down");
        await call(context, data.tenant + data.n);
      },
    }), options),
    new Worker(notes, notes.handlers({
      async review({ data }, context) {
        const decision = await context.step.wait("decision");
        if (decision.data.approved) await context.step.run("publish", () => call(context, "note" + data.n));
      },
    }), options),
  ].map((worker) => worker.on("error", () => {}));
}`;

const WORKER = `
import { setTimeout as sleep } from "node:timers/promises";
import { startWorkers } from "./application.mjs";
const report = (call) => process.send(call);
const workers = startWorkers({ connection: process.argv[2], now: Date.now, sleep, report });
await Promise.all(workers.map((worker) => worker.waitUntilReady()));
process.send("ready");`;

interface Call {
  readonly what: string;
  readonly start: number;
  readonly end: number;
}

interface Application extends Pick<typeof Testing, "createTestWorld"> {
  readonly hooks: Package.QueueDefinition;
  readonly notes: Package.QueueDefinition;
  startWorkers(ports: object): Package.Worker[];
}

const TENANTS = ["a", "b", "c", "d"];
const CALL_COUNT = TENANTS.length * 3 + 1;

async function load() {
  const folder = tempFolder({ "application.mjs": APPLICATION, "worker.mjs": WORKER }, join(root, "coverage"));
  const file = join(folder, "application.mjs");
  return { folder, file, application: (await import(pathToFileURL(file).href)) as Application };
}

async function addJobs(hooks: Package.Queue, notes: Package.Queue): Promise<void> {
  for (const n of [1, 2]) await notes.add("review", { tenant: "a", n }, { jobId: `note${n}` });
  for (const n of [1, 2, 3]) for (const tenant of TENANTS) await hooks.add("deliver", { tenant, n });
}

/** Each tenant's webhooks are in order, only the approved note is published, and the limiter was never exceeded. */
function expectCorrect(calls: readonly Call[]): void {
  const made = calls.toSorted((one, other) => one.start - other.start).map(({ what }) => what);
  for (const tenant of TENANTS)
    expect(made.filter((what) => what.startsWith(tenant))).toEqual([1, 2, 3].map((n) => tenant + n));
  expect(made.filter((what) => what.startsWith("note"))).toEqual(["note1"]);
  const openAt = (at: number) => calls.filter(({ start, end }) => start <= at && at < end).length;
  expect(Math.max(...calls.map(({ start }) => openAt(start)))).toBeLessThanOrEqual(2);
}

it("runs in a test world", async () => {
  const { application } = await load();
  await using world = application.createTestWorld();
  const { connection, clock } = world;
  const calls: Call[] = [];
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.after(ms, resolve));
  const workers = application.startWorkers({
    connection,
    sleep,
    now: () => clock.now(),
    report: (call: Call) => calls.push(call),
  });
  await Promise.all(workers.map((worker) => worker.waitUntilReady()));
  const [hooks, notes] = [application.hooks, application.notes].map((each) => world.queue(each) as Package.Queue);
  await addJobs(hooks!, notes!);
  for (const n of [1, 2]) await notes!.send(`note${n}`, "decision", { approved: n === 1 });
  await clock.advance("1m");
  await Promise.all(workers.map((worker) => worker.close()));
  expectCorrect(calls);
});

it("runs in two processes, also after the server has restarted empty", async () => {
  const { folder, file, application } = await load();
  const server = await ownServer({ tcp: true });
  const calls: Call[] = [];
  const children = [1, 2].map(() => fork(join(folder, "worker.mjs"), [server.url], { execArgv: [], stdio: "ignore" }));
  onTestFinished(() => children.forEach((child) => void child.kill("SIGKILL")));
  await Promise.all(children.map((child) => once(child, "message")));
  for (const child of children) child.on("message", (call: Call) => calls.push(call));
  const decide = async (id: string, approved: unknown) => {
    const args = ["send", "notes", id, "decision", JSON.stringify({ approved }), "--definitions", file];
    return (await new ToolProcess(args, { ECHOMQ_URL: server.url }).ended).code;
  };

  for (const isRestarted of [false, true]) {
    if (isRestarted) await server.restart();
    const [hooks, notes] = [application.hooks, application.notes].map(
      (each) => closing(new echomq.Queue(each, { connection: server.url })) as Package.Queue,
    );
    // Order is promised for the jobs that are added after a worker has stored it.
    await until(async () => (await hooks!.limits()).lanes?.ordered === true);
    await addJobs(hooks!, notes!);
    expect([await decide("note2", "false"), await decide("note2", false), await decide("note1", true)]).toEqual([
      2, 0, 0,
    ]);
    await until(async () => calls.length >= CALL_COUNT && (await notes!.getJobCounts("completed")).completed === 2);
    expectCorrect(calls.splice(0));
    await Promise.all([hooks!.close(), notes!.close()]);
  }
});
