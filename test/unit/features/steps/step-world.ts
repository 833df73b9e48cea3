/** A queue with one workflow on virtual time. The doctor checks the queue when the test ends. */

import { expect, onTestFinished } from "vitest";
import type { Handler, JobOptions, QueueOptions, StepContext, StepInfo, WorkerOptions } from "../../../../src/index.ts";
import { checkInvariants, createTestWorld, type WaitedState } from "../../../../src/integrations/testing/index.ts";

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
