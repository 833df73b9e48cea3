/** One BullMQ object's share of an engine. */

import { isCut, isOutage, isUncertain } from "../../core/engine/connection-errors.ts";
import type { Engine } from "../../core/engine/engine.ts";
import type { Clock } from "../../core/engine/ports.ts";
import type { EngineLease } from "../../core/support/engine-lease.ts";
import { NamedQueues } from "../../features/command/queue-names.ts";
import { type MintSource, mintAll, openMint } from "../../features/id/id-source.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";
import { connectionClosed, translateError } from "./errors.ts";

/**
 * Which failed calls are sent again. `cut`: those whose connection broke, as ioredis does. `unsent`: also those that
 * never ran, for as long as an outage lasts, as with `maxRetriesPerRequest: null`.
 */
type Resending = "none" | "cut" | "unsent";

const CUTS_MAX = 3;
const OUTAGE_PAUSE_MS = 100;

export class Session {
  readonly engine: Engine;
  readonly names: NamedQueues;
  /** Receives the errors of work that no caller awaits. */
  readonly report: (error: unknown) => void;
  readonly #lease: EngineLease;
  readonly #clock: Clock;
  readonly #resending: () => Resending;
  /** The last unfinished work of each key of {@link Session.inOrder}. */
  readonly #lastOf = new Map<string, Promise<unknown>>();
  #running = 0;
  #onIdle: (() => void) | undefined;
  #mint: MintSource | undefined;
  #minting: Promise<unknown> | undefined;
  #isClosed = false;

  constructor(lease: EngineLease, report: (error: unknown) => void, resending: () => Resending = () => "none") {
    this.#lease = lease;
    this.#resending = resending;
    this.#clock = (lease.engine.kind === "embedded" ? lease.engine.ports : nodePorts()).clock;
    this.engine = lease.engine;
    this.names = new NamedQueues(lease.engine);
    this.report = report;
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
    if (this.#isClosed) throw connectionClosed();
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
  call<Result>(send: () => Promise<Result>): Promise<Result> {
    return this.run(async () => {
      for (let cuts = 0; ; ) {
        try {
          return await send();
        } catch (error) {
          const resending = this.#isClosed ? "none" : this.#resending();
          if (resending === "unsent" && isOutage(error) && !isUncertain(error)) {
            await new Promise<void>((resolve) => this.engine.ports.clock.after(OUTAGE_PAUSE_MS, resolve));
          } else if (resending === "none" || !isEchoMQError(error) || !isCut(error) || ++cuts > CUTS_MAX) throw error;
        }
      }
    });
  }

  mint(count: number): Promise<string[]> {
    return mintAll(this.#idSource(), count);
  }

  /** Calls `use` with new job IDs, at once if possible. Callers are served in order, so jobs are added in order. */
  withIds<Result>(count: number, use: (ids: string[]) => Promise<Result>): Promise<Result> {
    const id = count === 1 && this.#minting === undefined ? this.#idSource().tryMint("JOB") : undefined;
    if (id !== undefined) return use([id]);
    // If the IDs ahead time out, so do these. Otherwise each waiting add would take another timeout.
    const minting = this.#minting?.then(() => this.mint(count)) ?? this.mint(count);
    const leave = () => {
      if (this.#minting === minting) this.#minting = undefined;
    };
    this.#minting = minting;
    minting.then(leave, leave);
    return minting.then(use);
  }

  #idSource(): MintSource {
    this.#mint ??= openMint(this.engine, undefined, this.report);
    return this.#mint;
  }

  async close(force: boolean): Promise<void> {
    const mustWait = () => this.#running > 0 && !force && this.engine.state !== "down";
    while (mustWait()) {
      let stop = (): void => undefined;
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve;
        stop = this.engine.onState(() => resolve());
      });
      stop();
    }
    this.#isClosed = true;
    await this.#mint?.release();
    await this.#lease.release();
  }
}
