/** A queue with schedulers on one store, with any number of workers and firing services, all on virtual time. */

import { onTestFinished } from "vitest";
import type { Engine } from "../../../../src/core/engine/engine.ts";
import type { QueueCore } from "../../../../src/features/queue/queue.ts";
import { Repeats } from "../../../../src/features/scheduler/repeat-commands.ts";
import { SchedulerLoop } from "../../../../src/features/scheduler/scheduler-loop.ts";
import type { RepeatOptions } from "../../../../src/features/scheduler/scheduler-options.ts";
import type { Handler } from "../../../../src/features/worker/handler/handler-types.ts";
import type { WorkerCore } from "../../../../src/features/worker/worker.ts";
import type { WorkerOptions } from "../../../../src/features/worker/worker-options.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";
import { VIRTUAL_EPOCH_MS } from "../../../../src/integrations/testing/virtual-clock.ts";
import type { Verb } from "../../../../src/protocol/verbs.generated.ts";
import { VirtualWorld } from "../../../support/worlds/virtual-world.ts";

export const QUEUE = "mail";

/** The key of the queue's schedulers. Each one's record is at `${CRON}:${id}`. */
export const CRON = `emq:{${QUEUE}}:cron`;

export const SECOND = 1000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;

/** The time so many ms after the world began. */
export const dateAt = (ms: number): Date => new Date(VIRTUAL_EPOCH_MS + ms);

/** A job as a world has seen it run. */
export interface Run {
  readonly id: string;
  readonly name: string;
  /** Its slot, and when it ran, in ms since the world began. */
  readonly slot: number;
  readonly at: number;
}

export class SchedulerFixture extends VirtualWorld {
  readonly queue = this.openQueue(QUEUE);
  readonly repeats = new Repeats(this.engine.store);
  readonly keepers: SchedulerLoop[] = [];
  readonly runs: Run[] = [];
  /** What made the rounds of the firing services fail. */
  readonly errors: unknown[] = [];

  constructor() {
    super();
    this.onClose(async () => void (await Promise.all(this.keepers.map((keeper) => keeper.stop()))));
  }

  /** A worker whose handler notes each run, and then does `handler`. */
  worker(options: WorkerOptions = {}, handler: Handler = () => undefined, engine = this.engine): WorkerCore {
    const note: Handler = (job, context) => {
      const slot = (job.scheduledAt?.getTime() ?? Number.NaN) - VIRTUAL_EPOCH_MS;
      this.runs.push({ id: job.id, name: job.name, slot, at: this.elapsedMs });
      return handler(job, context);
    };
    return this.startWorker(QUEUE, note, options, engine);
  }

  /** A scheduler service that gets no notifications and must poll. */
  keeper(engine: Engine = this.engine): SchedulerLoop {
    const keeper = new SchedulerLoop({
      engine,
      clock: engine.ports.clock,
      queue: QUEUE,
      logger: engine.ports.logger,
      onError: (error) => this.errors.push(error),
    });
    this.keepers.push(keeper);
    keeper.start();
    return keeper;
  }

  /** The queue in a process that is so slow that `rival` runs just before each of its next `times` such commands. */
  racedQueue(command: Verb, rival: () => Promise<unknown>, times = 1): QueueCore {
    const engine = this.otherEngine();
    const act = engine.act.bind(engine);
    let left = times;
    engine.act = async (verb, keys, args) => {
      if (verb === command && left-- > 0) await rival();
      return await act(verb, keys, args);
    };
    return this.openQueue(QUEUE, {}, engine);
  }

  /** The slots of the jobs that wait, flat or in the lane of a scheduler, in ms since the world began. */
  async waitingSlots(): Promise<number[]> {
    const jobs = await this.queue.getJobs(["pending", "scheduled"], 0, 999, true);
    return jobs.map((job) => (job.scheduledAt?.getTime() ?? Number.NaN) - VIRTUAL_EPOCH_MS);
  }

  /** The next slot of a scheduler in ms since the world began. */
  async nextOf(id: string): Promise<number | undefined> {
    const at = (await this.queue.getJobScheduler(id))?.nextAt?.getTime();
    return at === undefined ? undefined : at - VIRTUAL_EPOCH_MS;
  }

  async violations(): Promise<unknown[]> {
    return await this.violationsIn(QUEUE);
  }
}

/** Returns a fixture that is closed when the test ends. */
export function openSchedulerFixture(): SchedulerFixture {
  return new SchedulerFixture().closeWithTest();
}

/** A test world with the scheduler `plan`, whose jobs note their slots. */
export function billingPlan(now = "2027-01-04T06:00Z") {
  const world = createTestWorld({ now: Date.parse(now) });
  onTestFinished(() => world.close());
  const queue = world.queue("billing");
  const runs: string[] = [];
  const data: unknown[] = [];
  const work = () =>
    world.worker("billing", (job) => {
      runs.push(job.scheduledAt?.toISOString().slice(5, 16) ?? "");
      data.push(job.data);
    });
  const set = (repeat: RepeatOptions, payload = {}) => queue.upsertJobScheduler("plan", repeat, { data: payload });
  return { clock: world.clock, queue, runs, data, work, set };
}
