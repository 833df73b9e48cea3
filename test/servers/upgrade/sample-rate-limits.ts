/** Steps that have thrown a `RateLimitError`, whose waits are recorded in the step journal. New in 0.11.0. */

import { expect } from "vitest";
import type { Handler, Queue } from "../../../src/index.ts";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";
import { KEPT, statesOf, UPGRADED, withoutStackTraces } from "./sample-workflows.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };
const WAIT_MS = 100;

/** What each call of the step `send` does in the first build, by `jobId`. Each job has a lane of that name. */
const CALLS = {
  // The step is only noted, in a field of its own.
  noted: ["rate limit"],
  // A failure has stored the step, so its header has the wait.
  stored: ["failure", "rate limit"],
  // The header keeps the wait after the step has completed.
  completed: ["rate limit", "success"],
};

type JobId = keyof typeof CALLS;

const JOB_IDS = Object.keys(CALLS) as JobId[];

function startWorker({ api }: Build, connection: string, send: (jobId: JobId) => Promise<string>) {
  const notify: Handler = async ({ jobId, data }, { step }) => {
    if (data === UPGRADED) await step.version(1);
    // A wait is noted only in a journal that exists.
    await step.run("prepare", () => {});
    const sent = await step.run("send", () => send(jobId as JobId), { attempts: 2, backoff: 1 });
    await step.wait("finish");
    return sent;
  };
  return closing(new api.Worker("refusals", { notify }, { connection, logger, prefetch: 0 }));
}

async function sendStepOf(queue: Queue, jobId: JobId) {
  const steps = await queue.getSteps(jobId);
  return steps === "gone" ? undefined : steps.find(({ name }) => name === "send");
}

export function writeRateLimitedSteps(build: Build, connection: string): Promise<void> {
  return withoutStackTraces(async () => {
    const queue = new build.api.Queue("refusals", { connection, logger });
    const left = structuredClone(CALLS);
    const worker = startWorker(build, connection, async (jobId) => {
      const call = left[jobId].shift();
      if (call === "success") return "first build";
      if (call === "failure") throw new Error("the provider is down");
      // The pause holds the job after its short wait has ended.
      if (left[jobId].length === 0) await queue.lane(jobId).pause();
      throw new build.api.RateLimitError(WAIT_MS);
    });
    for (const jobId of JOB_IDS) await queue.add("notify", UPGRADED, { ...KEPT, jobId, lane: jobId });
    const progress = async () => ({ calls: Object.values(left).flat(), states: await statesOf(queue, JOB_IDS) });
    await expect
      .poll(progress, PATIENCE)
      .toEqual({ calls: [], states: { noted: "pending", stored: "pending", completed: "scheduled" } });
    await Promise.all([worker.close(), queue.close()]);
  });
}

/** Checks that each wait is listed, and that only the steps which have yet to succeed run again. */
export async function expectRateLimitedStepsRun(build: Build, connection: string): Promise<void> {
  const queue = closing(new build.api.Queue("refusals", { connection, logger }));
  const before = await Promise.all(JOB_IDS.map((jobId) => sendStepOf(queue, jobId)));
  expect(before.map((step) => step?.state)).toEqual(["waiting", "waiting", "completed"]);
  for (const step of before)
    expect((step!.dueAt ?? step!.finishedAt!) - step!.startedAt).toBeGreaterThanOrEqual(WAIT_MS);

  const ran: string[] = [];
  const worker = startWorker(build, connection, (jobId) => {
    ran.push(jobId);
    return Promise.resolve("second build");
  });
  for (const jobId of JOB_IDS) {
    await queue.send(jobId, "finish", null);
    await queue.lane(jobId).resume();
  }
  await expect.poll(() => queue.getJobCounts("completed"), PATIENCE).toEqual({ completed: JOB_IDS.length });
  await worker.close();
  expect(ran.toSorted()).toEqual(["noted", "stored"]);
  const results = await Promise.all(JOB_IDS.map((jobId) => queue.result(jobId)));
  expect(results).toEqual(["second build", "second build", "first build"]);
  const after = await Promise.all(JOB_IDS.map((jobId) => sendStepOf(queue, jobId)));
  expect(after).toMatchObject(before.map((step) => ({ state: "completed", startedAt: step?.startedAt })));
  expect((await queue.doctor()).findings).toEqual([]);
}
