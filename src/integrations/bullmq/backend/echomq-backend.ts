/** The complete backend, with the methods that need all of it. */

import type { IQueueBackend, JobScheduler, WorkerOptions } from "bullmq";
import { requeueStalled, resumeSchedulers } from "../recovery.ts";
import { SchedulerBackend } from "./scheduler-backend.ts";

export class EchoMQBackend extends SchedulerBackend implements IQueueBackend {
  #scheduler: JobScheduler | undefined;

  forQueue(name: string, prefix = this.prefix): IQueueBackend {
    return new EchoMQBackend({ name, opts: { ...this.opts, prefix }, session: this.store.session });
  }

  async moveStalledJobsToWait(): Promise<string[]> {
    const [stalled] = await Promise.all([
      requeueStalled(this.store, this.opts.maxStalledCount ?? 1, this.held),
      resumeSchedulers(this.store, () => this.#jobScheduler()).catch(this.store.session.report),
      this.store.deliverSignals(),
    ]);
    return stalled;
  }

  /** BullMQ's own class computes the next run, with the worker's repeat strategy. */
  async #jobScheduler(): Promise<JobScheduler> {
    const bullmq = await import("bullmq");
    this.#scheduler ??= new bullmq.JobScheduler(this.name, this.opts as WorkerOptions, () => this.forQueue(this.name));
    return this.#scheduler;
  }
}
