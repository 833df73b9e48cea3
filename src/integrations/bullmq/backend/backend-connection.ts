/** The backend's identity, lifecycle, blocking waits and events, and the parts that its other methods share. */

import { EventEmitter } from "node:events";
import type { KeysMap, StreamReadRaw, WorkerOptions } from "bullmq";
import type { WakeHandle } from "../../../core/engine/engine.ts";
import type { EngineLease } from "../../../core/support/engine-lease.ts";
import { bytesOf } from "../../../protocol/bytes.ts";
import { assertQueueName } from "../../../protocol/key.ts";
import { wakeKey } from "../../../transition/store/keys.ts";
import { KeyNames } from "../bypass-warnings.ts";
import { CHANGES, lastEventIdOf, trimChanges } from "../change-log.ts";
import { Coexistence } from "../coexistence.ts";
import { CycleBatcher } from "../cycle-batcher.ts";
import { connectionClosed, translateError } from "../errors.ts";
import { EventReader } from "../event-reader.ts";
import { HeldJobs } from "../held-jobs.ts";
import { DEFAULT_PREFIX, queueNameOf, splitJobKey } from "../names.ts";
import { Presence, readClientList } from "../presence.ts";
import { QueueStore, whole } from "../queue-store.ts";
import { Session } from "../session.ts";
import { Wakeup } from "../wakeup.ts";
import type { Warnings } from "../warnings.ts";

export interface BackendSetup {
  readonly name: string;
  readonly opts: Partial<WorkerOptions>;
  readonly warnings: Warnings;
  /** Opens the connection. A backend from `forQueue` shares that of another store instead. */
  readonly source: QueueStore | (() => EngineLease);
  readonly mayReconnect?: (() => boolean) | undefined;
  readonly failsFast?: boolean;
  readonly isWorker?: boolean;
}

/** How long a closing worker that still has jobs waits for a lost connection. */
const CLOSING_WAIT_MS = 5000;

export class BackendConnection extends EventEmitter {
  readonly minimumBlockTimeout = 0.001;
  readonly qualifiedName: string;
  readonly keyNames: KeyNames;
  readonly keys: KeysMap;
  closing: Promise<void> | undefined;
  readonly name: string;
  readonly prefix: string;
  readonly opts: Partial<WorkerOptions>;
  readonly store: QueueStore;
  readonly cycles: CycleBatcher;
  readonly warnings: Warnings;
  readonly coexistence: Coexistence;
  readonly held: HeldJobs;
  presence: Presence | undefined;
  readonly wakeup: Wakeup;
  readonly #stopWatching: (() => void) | undefined;
  #wake: WakeHandle | undefined;
  #reader: EventReader | undefined;
  #isInterrupted = false;
  #hasStarted = false;

  constructor({ name, opts, warnings, source, mayReconnect, failsFast, isWorker }: BackendSetup) {
    super();
    this.name = name;
    this.opts = opts;
    this.prefix = opts.prefix ?? DEFAULT_PREFIX;
    this.qualifiedName = `${this.prefix}:${name}`;
    const queue = queueNameOf(this.qualifiedName);
    assertQueueName(queue);
    const outageWait = isWorker ? () => this.#outageWaitMs() : undefined;
    this.store =
      source instanceof QueueStore
        ? source.other(queue)
        : new QueueStore(
            new Session(source, {
              queue: name === "" ? undefined : queue,
              report: (error) => this.#report(error),
              outageWait,
              failsFast,
              mayReconnect,
            }),
            queue,
          );
    const { engine, status } = this.store.session;
    this.keyNames = new KeyNames(this.qualifiedName, engine.ports);
    this.keys = this.keyNames.keys;
    this.warnings = warnings;
    this.coexistence = new Coexistence(this.store, this.qualifiedName, warnings);
    this.held = new HeldJobs(this.store);
    this.cycles = new CycleBatcher(this.store, opts, this.held);
    this.wakeup = new Wakeup(engine.ports.clock);
    if (source instanceof QueueStore) return;
    this.#stopWatching = status.onState((state) => {
      if (state === "ready") this.emit("ready");
      if (state === "down") this.#report(status.whyDown ?? connectionClosed());
    });
    if (isWorker)
      this.presence = new Presence(
        this.store,
        this.clientName(opts.name ? `:w:${opts.name}` : ""),
        opts.concurrency ?? 1,
      );
  }

  /** Whether this worker has given up on a call because it is closing. */
  get hasAbandonedCall(): boolean {
    return this.#isInterrupted && this.store.session.sender.hasGivenUp;
  }

  toKey(type: string): string {
    return this.keyNames.toKey(type);
  }

  parseNodeKey(key: string): { prefix: string; queueName: string; id: string } {
    return splitJobKey(key);
  }

  clientName(suffix = ""): string {
    return `${this.prefix}:${btoa(bytesOf(this.name))}${suffix}`;
  }

  async waitUntilReady(): Promise<void> {
    const { status } = this.store.session;
    if (this.closing !== undefined) return;
    // A worker asks before it finishes each job.
    if (this.#hasStarted && this.#reader === undefined && status.state === "ready") return;
    await status.ready().catch((error: unknown) => {
      // `waitUntilFinished` cannot pass this rejection on to its caller.
      if (this.closing === undefined) throw translateError(error);
    });
    // Nothing waits for this advice, and an ACL may forbid its reads.
    if (this.name !== "") this.coexistence.warnOfBacklog().catch(() => undefined);
    await Promise.all([this.presence?.ready, this.#reader?.ready]);
    this.#hasStarted = true;
  }

  async close(force = false): Promise<void> {
    if (this.#stopWatching === undefined) return;
    this.closing ??= this.#close(force);
    await this.closing;
  }

  disconnect(): Promise<void> {
    return this.close(true);
  }

  /** `QueueEvents` calls this when it starts. */
  async setName(name: string): Promise<void> {
    if (this.closing !== undefined) return;
    this.#reader ??= new EventReader(this.store);
    this.presence ??= new Presence(this.store, name);
    await this.presence.ready;
  }

  async getClientList(): Promise<string[]> {
    return [await readClientList(this.store, this.clientName())];
  }

  async waitForJob(blockTimeout: number): Promise<{ member: string; score: number } | null> {
    const { signal } = this.wakeup;
    const isWoken =
      !this.#isInterrupted &&
      (await this.wakeup.wait(blockTimeout * 1000, () => {
        this.#wake ??= this.store.session.engine.listenForWake(wakeKey(this.store.base), {
          onToken: signal,
          onLost: signal,
        });
        if (this.presence?.isPaused !== true) this.#wake.arm();
      }));
    // After `worker.disconnect()`, the worker keeps asking. Only an error makes it sleep in between. Otherwise its loop
    // of promises would block the event loop, and with it the replies that the disconnect waits for.
    if (this.closing !== undefined || this.store.session.isClosed) throw connectionClosed();
    // The score says when to fetch. A worker that is pausing or closing must not fetch at all.
    if (this.#isInterrupted) return { member: "0", score: Number.POSITIVE_INFINITY };
    if (!isWoken) this.#wake?.disarm();
    return isWoken ? { member: "0", score: 0 } : null;
  }

  async disconnectBlocking(): Promise<void> {
    const wake = this.#wake;
    this.#isInterrupted = true;
    this.#wake = undefined;
    this.store.session.sender.recheck();
    this.wakeup.signal();
    if (wake === undefined) return;
    await wake.close();
    // This worker may hold a wake-up signal, or be the only one that knows when the next job is due.
    const handOver = [this.store.command("LPUSH", "wake", "1"), this.store.command("LTRIM", "wake", 0, 0)];
    Promise.all(handOver).catch(this.store.session.report);
  }

  async reconnectBlocking(): Promise<void> {
    this.#isInterrupted = this.closing !== undefined;
    this.wakeup.signal();
  }

  async readEvents(id: string, blockTimeout: number): Promise<StreamReadRaw> {
    if (this.closing !== undefined) throw connectionClosed();
    this.#reader ??= new EventReader(this.store);
    const entries = await this.#reader.read(id, blockTimeout);
    return entries.length === 0 ? null : [[`${this.qualifiedName}:events`, entries]];
  }

  publishEvent(fields: Record<string, string | number>, maxEvents: number): Promise<string> {
    const pairs = Object.entries(fields).flatMap((pair) => pair.map((part) => bytesOf(String(part))));
    return this.store
      .command<string>("XADD", CHANGES, "MAXLEN", "~", whole(maxEvents), "*", "custom", "1", ...pairs)
      .then(lastEventIdOf);
  }

  trimEvents(maxLength: number): Promise<number> {
    return trimChanges(this.store, maxLength);
  }

  #outageWaitMs(): number {
    if (!this.#isInterrupted) return Number.POSITIVE_INFINITY;
    return this.held.count > 0 || this.cycles.isFinishing ? CLOSING_WAIT_MS : 0;
  }

  #report(error: unknown): void {
    if (this.closing === undefined && this.listenerCount("error") > 0) this.emit("error", error);
  }

  async #close(force: boolean): Promise<void> {
    this.#stopWatching?.();
    this.presence?.close().catch(this.store.session.report);
    this.cycles.flush();
    this.store.flush();
    await Promise.all([this.disconnectBlocking(), this.#reader?.close()]);
    this.store.session.run(() => this.held.close()).catch(this.store.session.report);
    await this.store.session.close(force);
    this.emit("close");
  }
}
