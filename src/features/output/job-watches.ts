/**
 * `queue.watch`: follows jobs through their channels, and reads whatever the messages leave out.
 *
 * Bounds per watcher: one read in flight, one page of output and the messages of its inbox.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import { assertKnownOptions, invalidOption } from "../../core/support/option-check.ts";
import { isServerTrouble } from "../../core/support/server-trouble.ts";
import { sleep } from "../../core/support/sleep.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { PLACEHOLDER_ID } from "../../protocol/shared-values.ts";
import { watchChannel } from "../../transition/store/keys.ts";
import { assertIdOrJobId, findId } from "../command/id-lookup.ts";
import type { Jobs } from "../command/job-commands.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { isJobId, outputAliasName, resultAliasName } from "../deduplication/dedup-name.ts";
import { wasCancelled } from "../job/death-cause.ts";
import type { ValueReader, WithPastJobs } from "../job/result-value.ts";
import { readBlocked } from "../recovery/retry/blocked-jobs.ts";
import { type Position, parseCursor } from "./watch-cursor.ts";
import type { WatchEvent, WatchOptions } from "./watch-event.ts";
import { WatchInbox } from "./watch-inbox.ts";
import { WatchedJob } from "./watched-job.ts";

/** The delay before a read is repeated during an outage. */
const RETRY_MS = 500;

const START: Position = { generation: "", length: 0 };

/** Dependencies of {@link JobWatches}. */
export interface JobWatchesOptions extends ValueReader {
  readonly engine: Engine;
  readonly jobs: Jobs;
  readonly queue: string;
  /** `undefined` for a client that does not read history. */
  readonly withPastJobs: WithPastJobs | undefined;
  /** Called for a job that is not in memory. It throws if only a database that the client lacks could tell more. */
  readonly onMissing: () => Promise<void>;
  /** Finds the latest run of a `jobId`, also in history. */
  readonly findRun: (jobId: string) => Promise<string>;
}

/** How a watch is stopped from outside. */
interface Stop {
  isStopped: boolean;
  /** Ends the wait in progress. */
  interrupt: (() => void) | undefined;
}

/** A read of a watched job, and the engine that has replied. */
interface Reading {
  readonly id: string;
  readonly job: WatchedJob;
  readonly inbox: Readonly<WatchInbox>;
  readonly stop: Stop;
  readonly engine: Engine;
}

/** The watches of one queue. `Queue` documents the methods. */
export class JobWatches {
  readonly #options: JobWatchesOptions;
  readonly #keys: QueueKeys;
  readonly #stoppers = new Set<() => void>();
  #isClosed = false;

  constructor(options: JobWatchesOptions) {
    this.#options = options;
    this.#keys = new QueueKeys(options.queue);
  }

  watch(id: string, options: WatchOptions): AsyncGenerator<WatchEvent, void, undefined> {
    assertKnownOptions(options, { owner: "watch", known: ["after", "signal"], foreign: { cursor: "use after" } });
    const { after, signal } = options;
    if (signal !== undefined && typeof signal?.addEventListener !== "function") {
      throw invalidOption("signal", "an AbortSignal", signal);
    }
    assertIdOrJobId(id);
    return this.#follow(id, new WatchedJob(after === undefined ? START : parseCursor(after)), signal);
  }

  /** A custom ID names its current job, or else the last one that has left output or an outcome. */
  async idOf(idOrAlias: string): Promise<string> {
    const { jobs, queue } = this.#options;
    const id = await findId(jobs, queue, idOrAlias);
    if (id !== PLACEHOLDER_ID || id === idOrAlias) return id;
    const names = [outputAliasName(idOrAlias), resultAliasName(idOrAlias)];
    const found = (await Promise.all(names.map((name) => jobs.getNamed(queue, name)))).filter(isJobId);
    // IDs sort by the time of their add.
    return found.sort().at(-1) ?? id;
  }

  /** Makes every watch throw `closed`. */
  close(): void {
    this.#isClosed = true;
    for (const stop of this.#stoppers) stop();
  }

  async *#follow(
    name: string,
    job: WatchedJob,
    signal: WatchOptions["signal"],
  ): AsyncGenerator<WatchEvent, void, undefined> {
    const { engine, queue } = this.#options;
    const stop: Stop = { isStopped: this.#isClosed || signal?.aborted === true, interrupt: undefined };
    let inbox: Readonly<WatchInbox> | undefined;
    // It releases everything itself, because a consumer that has stopped may never resume this function.
    const end = (): void => {
      stop.isStopped = true;
      stop.interrupt?.();
      inbox?.close();
      inbox = undefined;
      this.#stoppers.delete(end);
      signal?.removeEventListener("abort", end);
    };
    this.#stoppers.add(end);
    signal?.addEventListener("abort", end);
    try {
      const id = (await this.#retrying(stop, () => this.#runOf(name))) ?? PLACEHOLDER_ID;
      while (!stop.isStopped) {
        inbox ??= new WatchInbox(engine, watchChannel(this.#keys.base, id));
        const message = job.isBehind ? undefined : inbox.take();
        if (message === undefined && !job.isBehind && !inbox.mustRead) {
          await inbox.wait();
          continue;
        }
        let events = message === undefined ? await this.#read(id, job, inbox, stop) : job.applyMessage(message);
        if (job.mayBeBlocked)
          events = job.applyBlock(
            events,
            await this.#retrying(stop, () => readBlocked(engine, { id, queueName: queue })),
          );
        for (const event of events) {
          if (stop.isStopped) break;
          yield this.#decode(event);
          if (job.hasEnded && event === events.at(-1)) return;
        }
      }
      if (signal?.aborted !== true) throw new EchoMQError("closed", `The queue ${queue} was closed during a watch`);
    } finally {
      end();
    }
  }

  async #runOf(idOrAlias: string): Promise<string> {
    const id = await this.idOf(idOrAlias);
    return id === PLACEHOLDER_ID && this.#options.withPastJobs ? await this.#options.findRun(idOrAlias) : id;
  }

  /** Only the first read can go to history, so the watch of a job in memory never needs the database. */
  async #read(id: string, job: WatchedJob, inbox: Readonly<WatchInbox>, stop: Stop): Promise<WatchEvent[]> {
    const { engine, withPastJobs, onMissing } = this.#options;
    const keys = [this.#keys.row(id), this.#keys.base];
    const send = (to: Engine) => this.#retrying(stop, () => to.act("OWATCH", keys, [id, ...job.readArguments]));
    inbox.noteRead();
    const reply = await send(engine);
    const isUnknown = reply !== undefined && job.isUnknownTo(reply);
    if (isUnknown) await this.#retrying(stop, onMissing);
    if (!isUnknown || withPastJobs === undefined) return await this.#eventsOf(reply, { id, job, inbox, stop, engine });
    return await withPastJobs(async (view) => this.#eventsOf(await send(view), { id, job, inbox, stop, engine: view }));
  }

  async #eventsOf(reply: Reply | undefined, { id, job, inbox, stop, engine }: Reading): Promise<WatchEvent[]> {
    const queueName = this.#options.queue;
    if (reply === undefined || stop.isStopped) return [];
    const events = job.applyRead(reply);
    if (events.length > 0) inbox.noteChange();
    const last = events.at(-1);
    if (last?.type !== "dead") return events;
    Object.assign(last, { error: this.#options.codec.texts.open(last.error) });
    if (await wasCancelled(engine, { id, queueName }, job.isDeathRequested)) Object.assign(last, { cancelled: true });
    return events;
  }

  #decode(event: WatchEvent): WatchEvent | Promise<WatchEvent> {
    const { codec, payloadBytesMax } = this.#options;
    const field = event.type === "output" ? "data" : "result";
    const stored = event.type === "output" ? event.data : event.type === "completed" ? event.result : undefined;
    if (stored === undefined) return event;
    const value = codec.decodeResult(stored as Bytes, payloadBytesMax);
    const decoded = (data: unknown): WatchEvent => Object.assign(event, { [field]: data });
    return codec.isPlain ? decoded(value) : Promise.resolve(value).then(decoded);
  }

  /**
   * Makes a call, and repeats it through an outage of the server. Returns `undefined` as soon as the watch is stopped.
   */
  async #retrying<Found>(stop: Stop, call: () => Promise<Found>): Promise<Found | undefined> {
    const { clock } = this.#options.engine.ports;
    while (!stop.isStopped) {
      try {
        return await new Promise((resolve, reject) => {
          stop.interrupt = () => resolve(undefined);
          call().then(resolve, reject);
        });
      } catch (error) {
        if (isEchoMQError(error, "history_unavailable")) throw error;
        if (!isServerTrouble(error) && !(isEchoMQError(error) && error.retryable)) throw error;
      }
      await sleep(clock, RETRY_MS);
    }
    return undefined;
  }
}
