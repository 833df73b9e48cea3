/** One BullMQ object's share of an engine. */

import type { ConnectionStatus, Engine, Reply } from "../../core/engine/engine.ts";
import { queueStatus } from "../../core/engine/node-status.ts";
import type { Clock, Timer } from "../../core/engine/ports.ts";
import type { EngineLease } from "../../core/support/engine-lease.ts";
import { timeoutAfter } from "../../core/support/timeout-after.ts";
import { NamedQueues } from "../../features/command/queue-names.ts";
import { generateIds, type IdGeneratorSource, openIdGenerator } from "../../features/id/id-source.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";
import { CallSender, FIRST_CONNECTION_MS, type SenderOptions } from "./call-sender.ts";
import { connectionClosed, translateError } from "./errors.ts";
import { ReadWaves } from "./read-waves.ts";

export interface SessionOptions extends SenderOptions {
  /** The queue whose server the session waits for; `undefined` for a flow producer, which has none. */
  readonly queue?: string | undefined;
  /** Receives the errors of work that no caller awaits. */
  readonly report: (error: unknown) => void;
  /** Whether calls after `close` may connect again. Jobs outlive their `Queue` while a shared client is open. */
  readonly mayReconnect?: (() => boolean) | undefined;
}

/** Everything that belongs to one engine lease. */
interface Connection {
  readonly lease: EngineLease;
  readonly status: ConnectionStatus;
  readonly sender: CallSender;
  readonly names: NamedQueues;
  ids?: IdGeneratorSource;
  isReleased?: boolean;
}

/** How long a connection that was opened after `close` waits for the next call. */
const LINGER_MS = 100;
/** Reading a job whose ID is cached takes one round trip instead of two. The cache is emptied at this size. */
const KNOWN_IDS_MAX = 1000;

export class Session {
  readonly report: (error: unknown) => void;
  readonly reads = new ReadWaves();
  /** Recent EchoMQ IDs by alias, of all queues. An alias can pass to another job, but a wrong guess costs one read. */
  readonly knownIds = new Map<Bytes, Bytes>();
  readonly #open: () => EngineLease;
  readonly #options: SessionOptions;
  readonly #clock: Clock;
  /** The last unfinished work of each key of {@link Session.inOrder}. */
  readonly #lastOf = new Map<string, Promise<unknown>>();
  #connection: Connection;
  #running = 0;
  #onIdle: (() => void) | undefined;
  #generating: Promise<unknown> | undefined;
  #linger: Timer | undefined;
  #isClosed = false;

  constructor(open: () => EngineLease, options: SessionOptions) {
    this.report = options.report;
    this.#open = open;
    this.#options = options;
    this.#connection = connectionOver(open(), options);
    this.#clock = (this.engine.kind === "embedded" ? this.engine.ports : nodePorts()).clock;
  }

  get engine(): Engine {
    return this.#connection.lease.engine;
  }

  get status(): ConnectionStatus {
    return this.#connection.status;
  }

  get names(): NamedQueues {
    return this.#connection.names;
  }

  get sender(): CallSender {
    return this.#connection.sender;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The application's time, which BullMQ uses for due times too. It follows fake timers. */
  now(): number {
    return this.#clock.now();
  }

  /** Runs `action` once the current burst of calls is over. In process, it also lets timers and I/O run. */
  defer(action: () => void): void {
    if (this.engine.kind === "embedded") this.engine.ports.later(action);
    else this.engine.ports.soon(action);
  }

  /** Runs work that `close` waits for. */
  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#isClosed) this.#reconnect();
    this.#running++;
    try {
      return await work();
    } catch (error) {
      throw translateError(error);
    } finally {
      if (--this.#running === 0) this.#onIdle?.();
    }
  }

  /** Runs work of several calls after earlier work with the same key, so that the last change wins. */
  async inOrder<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    const running = this.run(() => this.#lastOf.get(key)?.then(work, work) ?? work());
    this.#lastOf.set(key, running);
    try {
      return await running;
    } finally {
      if (this.#lastOf.get(key) === running) this.#lastOf.delete(key);
    }
  }

  /** Runs one engine call like {@link Session.run}, and sends it again after a connection failure. */
  call<Result>(send: (mayHaveRun: boolean) => Promise<Result>): Promise<Result> {
    return this.run(() => this.sender.call(send));
  }

  /** Runs a plain command with {@link Session.call}. */
  command(parts: readonly Bytes[]): Promise<Reply> {
    return this.call(() => this.engine.command(parts));
  }

  noteId(alias: Bytes, id: Bytes): void {
    if (this.knownIds.size >= KNOWN_IDS_MAX) this.knownIds.clear();
    this.knownIds.set(alias, id);
  }

  generateIds(count: number): Promise<string[]> {
    return this.call(() => generateIds(this.#idSource(), count));
  }

  /** Calls `use` with new job IDs, at once if possible. Callers are served in order, so jobs are added in order. */
  withIds<Result>(count: number, use: (ids: string[]) => Promise<Result>): Promise<Result> {
    const isNext = count === 1 && this.#generating === undefined && !this.sender.mustWait;
    const id = isNext ? this.#idSource().tryGenerateId("JOB") : undefined;
    if (id !== undefined) return use([id]);
    // If the IDs ahead time out, so do these. Otherwise each waiting add would take another timeout.
    const generating = this.#generating?.then(() => this.generateIds(count)) ?? this.generateIds(count);
    const leave = () => {
      if (this.#generating === generating) this.#generating = undefined;
    };
    this.#generating = generating;
    generating.then(leave, leave);
    return generating.then(use);
  }

  async close(force: boolean): Promise<void> {
    let isUnreachable = false;
    const mustWait = () => this.#running > 0 && !force && !isUnreachable && this.status.state !== "down";
    while (mustWait()) isUnreachable = await this.#nextChange();
    this.#isClosed = true;
    await release(this.#connection);
  }

  /** Waits until the work is done or the engine's state changes. Resolves to true if it did not connect in time. */
  async #nextChange(): Promise<boolean> {
    const { engine, status } = this;
    let stop = (): void => undefined;
    let timer: Timer | undefined;
    const hasTimedOut = await new Promise<boolean>((resolve) => {
      this.#onIdle = () => resolve(false);
      stop = status.onState(() => resolve(false));
      if (engine.kind !== "embedded" && status.state === "connecting")
        timer = timeoutAfter(engine.ports.clock, FIRST_CONNECTION_MS, () => resolve(true));
    });
    stop();
    timer?.cancel();
    return hasTimedOut;
  }

  #idSource(): IdGeneratorSource {
    this.#connection.ids ??= openIdGenerator(this.engine, undefined, this.report);
    return this.#connection.ids;
  }

  /** Nothing will close this connection, so it closes itself once it is idle. */
  #reconnect(): void {
    if (this.#options.mayReconnect?.() !== true) throw connectionClosed();
    this.#linger?.cancel();
    if (this.#connection.isReleased !== true) return;
    const connection = connectionOver(this.#open(), { ...this.#options, outageWait: undefined });
    this.#connection = connection;
    this.#onIdle = () => {
      this.#linger = this.engine.ports.clock.after(LINGER_MS, () => void release(connection).catch(this.report));
    };
  }
}

function connectionOver(lease: EngineLease, { queue, ...options }: SessionOptions): Connection {
  const { engine } = lease;
  const status = queue === undefined ? engine : queueStatus(engine, queue);
  return { lease, status, sender: new CallSender(engine, status, options), names: new NamedQueues(engine) };
}

async function release(connection: Connection): Promise<void> {
  connection.isReleased = true;
  connection.sender.stop();
  await connection.ids?.release();
  await connection.lease.release();
}
