/** A queue with one workflow on virtual time. The doctor checks the queue when the test ends. */

import { expect, onTestFinished } from "vitest";
import type {
  Duration,
  Handler,
  JobOptions,
  QueueOptions,
  StepContext,
  StepInfo,
  WorkerOptions,
} from "../../../../src/index.ts";
import {
  checkInvariants,
  createTestWorld,
  type TestWorld,
  type WaitedState,
} from "../../../../src/integrations/testing/index.ts";

type Workflow = Handler | Record<string, Handler>;

export function stepWorld(
  handler: Workflow,
  { worker: workerOptions = {}, queue: queueOptions = {} }: { worker?: WorkerOptions; queue?: QueueOptions } = {},
) {
  const world = createTestWorld();
  const queue = world.queue("q", queueOptions);
  const start = (next = handler) => world.worker("q", next, { removeOnComplete: false, ...workerOptions });
  const worker = start();
  onTestFinished(async () => {
    const violations = await checkInvariants(world.connection, "q");
    await world.close();
    expect(violations).toEqual([]);
  });
  /** Runs a job to its end, and returns it as stored. */
  async function finished({ id }: { id: string }, state: WaitedState = "completed") {
    await world.waitForState(id, state);
    return (await queue.getJob(id))!;
  }
  return {
    world,
    queue,
    worker,
    start,
    finished,
    /** Adds a job and runs it as far as it gets without time passing. */
    async started(options: JobOptions = {}) {
      const job = await queue.add("flow", {}, options);
      await world.drain();
      return job;
    },
    result: async (job: { id: string }) => (await finished(job)).returnValue,
    states: async ({ id }: { id: string }) =>
      ((await queue.getSteps(id)) as StepInfo[]).map(({ name, state }) => `${name} ${state}`),
  };
}

/**
 * For handlers that are busy while time passes, for which a test world does not move its clock by itself. `started`
 * lets 10 ms pass, and `finished` the given time first.
 */
export function timedWorld(time: Duration, ...setup: Parameters<typeof stepWorld>): ReturnType<typeof stepWorld> {
  const base = stepWorld(...setup);
  const finished: typeof base.finished = async (job, state) => {
    await base.world.clock.advance(time);
    return await base.finished(job, state);
  };
  return {
    ...base,
    finished,
    result: async (job) => (await finished(job)).returnValue,
    async started(options = {}) {
      const job = await base.queue.add("flow", {}, options);
      await base.world.clock.advance(10);
      return job;
    },
  };
}

/** Leaves a suspended job as a release before 0.13 has stored it for a handler without `step.version`. */
export async function asVersionZero({ connection }: TestWorld, id: string): Promise<void> {
  const row = `emq:{q}:job:${id}`;
  const { versioned: _, ...opts } = JSON.parse(String(await connection.command(["HGET", row, "opts"]))) as Record<
    string,
    unknown
  >;
  await connection.command(["HSET", row, "opts", JSON.stringify(opts)]);
  await connection.command(["HDEL", `${row}:steps`, "w:version"]);
}

/** A step's function that always throws. */
export function failing(message: string) {
  return () => {
    throw new Error(message);
  };
}

/** A step's function that runs until it is aborted. */
export function untilAborted({ signal }: StepContext) {
  return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason as Error)));
}

/** Like `first.finally(next)`, for a `next` that calls a step. */
export async function always(first: Promise<unknown>, next: () => Promise<unknown>): Promise<unknown> {
  try {
    return await first;
  } finally {
    await next();
  }
}

/** Records effects by name. `effect` returns a step's function. */
export function effectLog() {
  const done: string[] = [];
  return { done, effect: (name: string) => () => void done.push(name) };
}
