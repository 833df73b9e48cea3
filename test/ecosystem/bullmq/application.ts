/** BullMQ objects on one backend, with helpers that wait for events. */

import {
  type BackendFactory,
  FlowProducer,
  type Job,
  type Processor,
  Queue,
  QueueEvents,
  QueueEventsProducer,
  Worker,
  type WorkerOptions,
} from "bullmq";

const EVENTS =
  "added waiting delayed active progress completed failed retries-exhausted removed stalled duplicated deduplicated waiting-children paused resumed cleaned";

export class Application {
  readonly queue: Queue;
  readonly flows: FlowProducer;
  readonly #options: WorkerOptions;
  readonly #factory: BackendFactory;
  readonly #opened: { close(): Promise<void> }[] = [];

  constructor(factory: BackendFactory, options: WorkerOptions) {
    this.#factory = factory;
    this.#options = options;
    this.queue = this.otherQueue("main");
    this.flows = this.own(new FlowProducer(options, factory as never));
  }

  own<Opened extends { close(): Promise<void> }>(opened: Opened): Opened {
    this.#opened.push(opened);
    return opened;
  }

  otherQueue(name: string): Queue {
    return this.own(new Queue(name, this.#options, this.#factory as never));
  }

  /** Without a processor, the caller fetches jobs itself. */
  worker(processor: Processor | null = null, options: Partial<WorkerOptions> = {}, name = "main"): Worker {
    return this.own(new Worker(name, processor, { ...this.#options, ...options }, this.#factory as never));
  }

  events(): QueueEvents {
    return this.own(new QueueEvents("main", { ...this.#options, lastEventId: "0" }, this.#factory as never));
  }

  /** The events of the main queue so far, by job and without times. */
  async history(): Promise<Record<string, unknown[]>> {
    await this.own(new QueueEventsProducer("main", this.#options, this.#factory as never)).publishEvent({
      eventName: "end",
    });
    const events: NodeJS.EventEmitter = this.events();
    const seen: Record<string, unknown[]> = {};
    for (const name of EVENTS.split(" ")) {
      events.on(name, ({ jobId = "", delay: _delay, ...rest }: { jobId?: string; delay?: number }) => {
        seen[jobId] = [...(seen[jobId] ?? []), [name, rest]];
      });
    }
    await emitted(events, "end");
    return seen;
  }

  async close(): Promise<void> {
    await Promise.all(this.#opened.map((opened) => opened.close()));
  }
}

export function emitted(emitter: NodeJS.EventEmitter, event: string, times = 1): Promise<void> {
  let left = times;
  return new Promise((resolve) => emitter.on(event, () => --left === 0 && resolve()));
}

export const take = async (worker: Worker, token = "token"): Promise<Job> =>
  await worker.getNextJob(token, { block: false });

/** A call's value, or the message and code of its error. */
export const outcome = (call: Promise<unknown>): Promise<unknown> =>
  call.catch((error: Error & { code?: number }) => [error.message, error.code]);

/** Every job of a queue by ID, without times. */
export async function contents(queue: Queue): Promise<Record<string, unknown>> {
  const jobs = (await queue.getJobs()).map(async (job) => {
    const {
      name,
      data,
      progress,
      returnvalue,
      failedReason,
      attemptsMade,
      attemptsStarted,
      stalledCounter,
      priority,
      parent,
      processedBy,
    } = job;
    const { unprocessed, ...dependencies } = await job.getDependencies();
    const fields = {
      name,
      data,
      progress,
      returnvalue,
      failedReason,
      attemptsMade,
      attemptsStarted,
      stalledCounter,
      priority,
      parent,
      processedBy,
    };
    const has = [job.stacktrace?.length, job.processedOn !== undefined, job.finishedOn !== undefined];
    return [
      job.id!,
      { ...fields, has, state: await job.getState(), dependencies, unprocessed: unprocessed?.sort() },
    ] as const;
  });
  return { counts: await queue.getJobCounts(), ...Object.fromEntries(await Promise.all(jobs)) };
}

/** Without a port, BullMQ would fall back to whatever listens on 6379. */
export function connectionTo({ port }: { readonly port: number | undefined }) {
  if (!port) throw new Error("Start the test server with tcp: true");
  return { host: "127.0.0.1", port, maxRetriesPerRequest: null };
}
