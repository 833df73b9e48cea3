/** Workflows that one build leaves unfinished in every way, and that another build must finish. New in 0.3.0. */

import { expect } from "vitest";
import type { Context, JobOf, Queue, Step } from "../../../src/index.ts";
import { expectNoDamage } from "./doctor.ts";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";

export const DECADES_MS = 50 * 365 * 86_400_000;
export const KEPT = { removeOnComplete: false } as const;

/**
 * The data of the jobs that a build adds. Their handlers declare version 1, and shield their clean-up. The jobs in the
 * fixtures of releases before 0.13.0 have other data, and keep their code.
 */
export const UPGRADED = "upgraded";

/** Each job's name is also its `jobId`. These are the states in which the first build leaves them. */
const LEFT = {
  waiting: "scheduled",
  asleep: "scheduled",
  retrying: "scheduled",
  calling: "scheduled",
  parent: "awaiting_children",
  cancelled: "scheduled",
  failed: "dead",
};

type Name = keyof typeof LEFT;
type Job = JobOf<Record<string, unknown>>;
type Run = (name: string, options?: object, step?: Step) => Promise<string>;

const NAMES = Object.keys(LEFT) as Name[];

/** A workflow that blocks by default is scheduled while it waits for children, so that it can check on them. */
async function expectLeft(queue: Queue): Promise<void> {
  const isUpgraded = (await queue.getJob("parent"))?.data === UPGRADED;
  expect(await statesOf(queue, NAMES)).toEqual({ ...LEFT, ...(isUpgraded && { parent: "scheduled" }) });
}

/** Starts a worker, and returns the steps that it runs. While `isBankDown`, each step `pay` fails. */
function startWorker({ api }: Build, connection: string, isBankDown: boolean) {
  const ran: string[] = [];
  const handle = async (job: Job, context: Context) => {
    if (job.data === UPGRADED) await context.step.version(1);
    const run: Run = (name, options = {}, step = context.step) =>
      step.run(
        name,
        async ({ key }) => {
          ran.push(`${job.name} ${name}`);
          if (name === "pay") await job.log(key);
          if (name === "pay" && isBankDown) throw new Error("the bank is down");
          return name;
        },
        options,
      );
    return [await run("first"), await middle(job, context, run), await run("last")];
  };
  const worker = new api.Worker("workflows", handle, { connection, concurrency: 4 });
  return { worker: closing(worker).on("failed", () => {}), ran };
}

async function middle(job: Job, { step, children }: Context, run: Run) {
  const child = (name: string) => ({ queueName: "workflows", name, data: job.data, opts: { jobId: name } });
  switch (job.name) {
    case "quick child":
      return "quick";
    case "asleep":
      return await step.sleep("nap", DECADES_MS).then(() => "awake");
    case "retrying":
      return await run("pay", { attempts: 2, backoff: { type: "fixed", delay: 86_400_000 } });
    case "failed":
      return await run("pay", { attempts: 1 });
    case "calling":
      return [await step.call("quick", child("quick child")), await step.call("slow", child("called child"))];
    case "parent":
      return await children.run({ only: child("flow child") });
    case "waiting":
      return [await step.wait("taken"), await step.wait("go"), await step.wait("early")].map((one) => one?.data);
    case "cancelled":
      try {
        return await step.wait("go");
      } catch (error) {
        const cleanUp = async (inner: Step) => {
          await run("refund", {}, inner);
          await inner.sleep("settle", DECADES_MS);
          await run("release", {}, inner);
        };
        await (job.data === UPGRADED ? step.shield(cleanUp) : cleanUp(step));
        throw error;
      }
    default:
      return (await step.wait("go"))?.data;
  }
}

export async function statesOf(queue: Queue, names: readonly string[]): Promise<Record<string, string>> {
  return Object.fromEntries(await Promise.all(names.map(async (name) => [name, await queue.getState(name)] as const)));
}

/** Waits until no job is ready or running, and the worker has run this many steps. */
export async function untilIdle(queue: Queue, ran: readonly string[], steps: number): Promise<void> {
  const progress = async () => ({ steps: ran.length, ...(await queue.getJobCounts("pending", "active")) });
  await expect.poll(progress, PATIENCE).toEqual({ steps, pending: 0, active: 0 });
}

/** Stack traces would put the paths of this machine into the fixtures. */
export async function withoutStackTraces(write: () => Promise<void>): Promise<void> {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    await write();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

export function writeWorkflows(build: Build, connection: string): Promise<void> {
  return withoutStackTraces(async () => {
    const queue = new build.api.Queue("workflows", { connection });
    for (const name of NAMES) await queue.add(name, UPGRADED, { ...KEPT, jobId: name });
    await queue.send("waiting", "taken", 1);
    await queue.send("waiting", "early", 3, { key: "once" });
    const { worker, ran } = startWorker(build, connection, true);
    // Ten jobs run `first`, two run `pay`, and the quick child runs `last`.
    await untilIdle(queue, ran, 13);
    expect(await queue.cancel("cancelled", "changed my mind")).toBe("marked");
    await untilIdle(queue, ran, 14);
    await worker.close();
    await expectLeft(queue);
    await queue.close();
  });
}

/** Checks that each workflow continues where it was, and runs no stored step again. */
export async function expectWorkflowsFinish(build: Build, connection: string): Promise<void> {
  const queue = closing(new build.api.Queue("workflows", { connection }));
  await expectLeft(queue);
  expect(await queue.send("waiting", "early", 4, { key: "once" })).toBe("duplicate");
  for (const name of ["waiting", "called child", "flow child"]) expect(await queue.send(name, "go", 2)).toBe("sent");
  for (const name of ["asleep", "retrying", "cancelled"]) await queue.promote(name);
  expect(await queue.retry("failed")).toBe("ok");
  const { worker, ran } = startWorker(build, connection, false);
  const finished = { ...Object.fromEntries(NAMES.map((name) => [name, "completed"])), cancelled: "dead" };
  await expect.poll(() => statesOf(queue, NAMES), PATIENCE).toEqual(finished);
  await worker.close();

  const completed = [...NAMES.filter((name) => name !== "cancelled"), "called child", "flow child"];
  const steps = [...completed.map((name) => `${name} last`), "retrying pay", "failed pay", "cancelled release"];
  expect(ran.toSorted()).toEqual(steps.toSorted());
  const result = (value: unknown) => ["first", value, "last"];
  const values = {
    waiting: [1, 2, 3],
    asleep: "awake",
    retrying: "pay",
    failed: "pay",
    calling: [result("quick"), result(2)],
    parent: { only: result(2) },
  };
  for (const [name, value] of Object.entries(values)) expect(await queue.result(name), name).toEqual(result(value));
  await expect(queue.result("cancelled")).rejects.toThrow("changed my mind");
  for (const name of ["retrying", "failed"]) {
    const [key, ...later] = await queue.getLogs(name);
    expect(later, `the idempotency key of ${name}`).toEqual([key]);
  }
  await expectNoDamage(queue, { connection });
}
