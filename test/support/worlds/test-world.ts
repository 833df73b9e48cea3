/** The test world of `echomq/testing`, for tests of the public API on virtual time. It closes when the test ends. */

import { expect, onTestFinished } from "vitest";
import type { DurationInput, Handler, JobOptions, QueueOptions, StepInfo, WorkerOptions } from "../../../src/index.ts";
import {
  checkInvariants,
  createTestWorld,
  type TestWorld,
  type TestWorldOptions,
  type WaitedState,
} from "../../../src/integrations/testing/index.ts";

/** The doctor checks `checkedQueue` when the test ends. */
export function openWorld({ checkedQueue, ...options }: TestWorldOptions & { checkedQueue?: string } = {}): TestWorld {
  const world = createTestWorld(options);
  onTestFinished(async () => {
    const violations = checkedQueue === undefined ? [] : await checkInvariants(world.connection, checkedQueue);
    await world.close();
    expect(violations).toEqual([]);
  });
  return world;
}

/** The warnings so far that contain a text. */
export function warningsOf(world: TestWorld, text: string): string[] {
  return world.logger.lines.flatMap(({ level, message }) =>
    level === "warn" && message.includes(text) ? message : [],
  );
}

type Workflow = Handler | Record<string, Handler>;

/** A world with the checked queue `q` and its worker. */
export function stepWorld(
  handler: Workflow,
  { worker: workerOptions = {}, queue: queueOptions = {} }: { worker?: WorkerOptions; queue?: QueueOptions } = {},
) {
  const world = openWorld({ checkedQueue: "q" });
  const queue = world.queue("q", queueOptions);
  const start = (next = handler) => world.worker("q", next, { removeOnComplete: false, ...workerOptions });
  const worker = start();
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
export function timedWorld(time: DurationInput, ...setup: Parameters<typeof stepWorld>): ReturnType<typeof stepWorld> {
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
