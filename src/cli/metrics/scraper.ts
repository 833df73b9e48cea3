/** Reads queues on request, with a deadline. Concurrent requests share a read, so that they cannot pile up. */

import type { Engine } from "../../core/engine/engine.ts";
import { unlessNodeDown } from "../../core/engine/node-status.ts";
import { ThrottledLog } from "../../core/support/throttled-log.ts";
import { within } from "../../core/support/with-deadline.ts";
import { readQueueNames } from "../../features/command/queue-names.ts";
import { bytesOf } from "../../protocol/bytes.ts";
import { baseKey } from "../../protocol/key.ts";
import { QUEUES_KEY } from "../../protocol/key-names.ts";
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

/** The progress of one read of all queues. */
interface Scrape {
  readonly readings: Readings;
  isListed: boolean;
}

export class Scraper {
  readonly #options: ScraperOptions;
  readonly #log: ThrottledLog<"read" | "many">;
  /** The queues of the latest scrape, which stand in while the queues cannot be listed. */
  #names: readonly string[];
  #scrape: { readonly progress: Scrape; readonly ended: Promise<void> } | undefined;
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

  /**
   * Reads every queue. One that fails or is late has no reading. Returns `undefined` if the queues cannot be listed and
   * none is known, because an empty report would look healthy.
   */
  async scrape(): Promise<Readings | undefined> {
    if (this.#scrape === undefined) {
      const progress: Scrape = { readings: new Map(), isListed: false };
      const ended = this.#readAll(progress).finally(() => {
        this.#scrape = undefined;
      });
      this.#scrape = { progress, ended };
    }
    const { progress, ended } = this.#scrape;
    await within(this.#options.engine.ports.clock, ended, DEADLINE_MS);
    if (!progress.isListed && this.#names.length === 0) return undefined;
    return new Map(this.#names.map((queue) => [queue, progress.readings.get(queue)]));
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

  /** In a cluster, a primary that is down must not use up the time for the queues of the others. */
  async #readAll(progress: Scrape): Promise<void> {
    const { engine, queues, laneCount } = this.#options;
    const list = () => readQueueNames(engine, { scan: "never" });
    const listed = queues ?? (await unlessNodeDown(engine, QUEUES_KEY, list).catch(this.#warn));
    if (listed === undefined && engine.state !== "ready") return;
    const names = listed ?? this.#names;
    if (names.length > QUEUES_MAX)
      this.#log.warn("many", `only ${QUEUES_MAX} queues are reported. Choose with --queue.`);
    progress.isListed = listed !== undefined;
    this.#names = names.slice(0, QUEUES_MAX);
    const remaining = this.#names.values();
    const readRemaining = async (): Promise<void> => {
      for (const queue of remaining) {
        const read = unlessNodeDown(engine, baseKey(bytesOf(queue)), () => readQueue(engine, queue, laneCount));
        progress.readings.set(queue, await read.catch(this.#warn));
      }
    };
    await Promise.all(Array.from({ length: QUEUES_AT_ONCE }, readRemaining));
  }

  readonly #warn = (error: unknown): undefined => {
    this.#log.warn("read", "could not read from the server.", { error });
    return undefined;
  };
}
