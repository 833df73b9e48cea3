/** Reads queues on request, with a deadline. Concurrent requests share a read, so that they cannot pile up. */

import type { Engine } from "../../core/engine/engine.ts";
import { ThrottledLog } from "../../core/support/throttled-log.ts";
import { within } from "../../core/support/with-deadline.ts";
import { readQueueNames } from "../../features/command/queue-names.ts";
import { type QueueDemand, type QueueReading, readDemand, readQueue } from "./queue-reading.ts";

/** Maximum queues per scrape, and how many are read at once. */
const QUEUES_MAX = 1000;
const QUEUES_AT_ONCE = 20;

/** How long a request waits for the server. Prometheus gives up after 10 s by default. */
const DEADLINE_MS = 8000;

export interface ScraperOptions {
  readonly engine: Engine;
  /** `undefined` for all queues. */
  readonly queues: readonly string[] | undefined;
  readonly laneCount: number;
}

type Readings = Map<string, QueueReading | undefined>;

export class Scraper {
  readonly #options: ScraperOptions;
  readonly #log: ThrottledLog<"read" | "many">;
  /** The queues of the latest scrape, which are reported as down while they cannot be listed. */
  #names: readonly string[];
  #scrape: { readonly readings: Readings; readonly ended: Promise<void> } | undefined;
  readonly #demands = new Map<string, Promise<QueueDemand | undefined>>();

  constructor(options: ScraperOptions) {
    const { clock, logger } = options.engine.ports;
    this.#options = options;
    this.#names = options.queues ?? [];
    this.#log = new ThrottledLog(clock, logger, "metrics");
  }

  /** Whether the queue is one that may be reported. It need not exist yet. */
  covers(queue: string): boolean {
    return this.#options.queues?.includes(queue) ?? true;
  }

  /** Reads every queue. One that fails or is late has no reading. */
  async scrape(): Promise<Readings> {
    if (this.#scrape === undefined) {
      const readings: Readings = new Map();
      const ended = this.#readAll(readings).finally(() => {
        this.#scrape = undefined;
      });
      this.#scrape = { readings, ended };
    }
    const { readings, ended } = this.#scrape;
    await within(this.#options.engine.ports.clock, ended, DEADLINE_MS);
    return new Map(this.#names.map((queue) => [queue, readings.get(queue)]));
  }

  /** Returns `undefined` if the read fails or is late. */
  async demand(queue: string): Promise<QueueDemand | undefined> {
    const { engine } = this.#options;
    if (!this.#demands.has(queue) && this.#demands.size < QUEUES_MAX) {
      const reading = readDemand(engine, queue).catch(this.#warn);
      this.#demands.set(queue, reading);
      void reading.then(() => this.#demands.delete(queue));
    }
    const reading = this.#demands.get(queue);
    return reading !== undefined && (await within(engine.ports.clock, reading, DEADLINE_MS))
      ? await reading
      : undefined;
  }

  async #readAll(readings: Readings): Promise<void> {
    const { engine, queues, laneCount } = this.#options;
    const names = queues ?? (await readQueueNames(engine, { scan: "never" }).catch(this.#warn));
    if (names === undefined) return;
    if (names.length > QUEUES_MAX)
      this.#log.warn("many", `only ${QUEUES_MAX} queues are reported. Choose with --queue.`);
    this.#names = names.slice(0, QUEUES_MAX);
    const remaining = this.#names.values();
    const readRemaining = async (): Promise<void> => {
      for (const queue of remaining) readings.set(queue, await readQueue(engine, queue, laneCount).catch(this.#warn));
    };
    await Promise.all(Array.from({ length: QUEUES_AT_ONCE }, readRemaining));
  }

  readonly #warn = (error: unknown): undefined => {
    this.#log.warn("read", "could not read from the server.", { error });
    return undefined;
  };
}
