/// <reference lib="esnext.disposable" preserve="true" />
/** The relay loop: read a batch, enqueue it, delete it. Every step is safe to repeat or abandon. */

import { onFatalError } from "../../core/engine/fatal-error.ts";
import type { Clock, Logger } from "../../core/engine/ports.ts";
import type { RelayPorts, RelayWatch } from "../../core/engine/relay-ports.ts";
import { CLOSE_TIMEOUT_MS_DEFAULT } from "../../core/support/defaults.ts";
import { type DurationInput, durationWithin } from "../../core/support/duration.ts";
import { Emitter } from "../../core/support/emitter.ts";
import type { EngineLease } from "../../core/support/engine-lease.ts";
import { loggedHeadline } from "../../core/support/logged-error.ts";
import { assertBoolean, assertKnownOptions, checkedLogger } from "../../core/support/option-check.ts";
import { ThrottledLog } from "../../core/support/throttled-log.ts";
import { within } from "../../core/support/with-deadline.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { type Attempt, BatchSender } from "./batch-sender.ts";
import {
  hasMethod,
  isPool,
  isSqlite,
  type NodeSqliteDatabase,
  type PostgresClient,
  type PostgresPool,
  type SqliteDatabase,
} from "./clients.ts";
import { CommitListener } from "./commit-listener.ts";
import { assertNoSchema, type DatabaseSchemaOption, schemaPrefix } from "./database-schema.ts";
import { DeferredRows } from "./deferred-rows.ts";
import { HeldRows } from "./held-rows.ts";
import { postgresStore } from "./postgres-store.ts";
import { sqliteStore } from "./sqlite-store.ts";
import type { Backlog, Batch, HeldQueue, OutboxStore } from "./store.ts";

/** Options of a relay. */
export interface RelayOptions extends DatabaseSchemaOption {
  /** A `pg.Pool`, PGlite, or a database of `better-sqlite3` or `node:sqlite`. Close it after the relay. */
  readonly database: PostgresClient | SqliteDatabase | NodeSqliteDatabase;
  /** How often an idle relay checks the table, up to an hour. Default: 1 s on PostgreSQL, 50 ms on SQLite. */
  readonly pollInterval?: DurationInput;
  /** Holds one connection of a `pg.Pool` for `LISTEN`. Default `true`. */
  readonly listen?: boolean;
  /** Receives warnings for events that have no listener. Default: stderr. */
  readonly logger?: Logger;
}

/** The state of the outbox table, and this relay's progress. */
export interface RelayStats extends Backlog {
  /** Enqueued rows that this relay has deleted since it started. */
  readonly relayed: number;
}

/** Events of a relay. */
export interface RelayEvents {
  /** This many enqueued rows were deleted from the table. */
  relayed: [count: number];
  /** A row was set aside. */
  failed: [row: { readonly id: number; readonly queue: string }, error: unknown];
  /**
   * The database or the queue server failed. The relay keeps retrying, but closes after a fatal error, such as a wrong
   * password for the queue server.
   */
  error: [error: unknown];
}

const OPTIONS = {
  owner: "OutboxRelay",
  known: ["database", "databaseSchema", "connection", "durability", "pollInterval", "listen", "logger"],
  foreign: { pool: "use database", db: "use database", schema: "use databaseSchema" },
};

const RETRY_MS_MIN = 50;
const RETRY_MS_MAX = 2000;

/** `pg` has no default timeout, so a half-open connection would otherwise stop the relay. */
const ROUND_MS_MAX = 60_000;

/** A relay on a given engine. */
export class RelayCore implements AsyncDisposable {
  readonly #lease: EngineLease;
  readonly #clock: Clock;
  readonly #watch: RelayWatch | undefined;
  readonly #store: OutboxStore;
  readonly #sender: BatchSender;
  readonly #deferred: DeferredRows;
  readonly #held: HeldRows;
  readonly #pool: PostgresPool | undefined;
  readonly #listener: CommitListener | undefined;
  readonly #events: Emitter<RelayEvents>;
  readonly #log: ThrottledLog<"error" | "failed" | "listener">;
  readonly #loop: Promise<void>;
  readonly #stopWatching: () => void;
  #relayed = 0;
  /** Whether a commit arrived since the current round began. */
  #isNotified = false;
  #retryMs = 0;
  #wake: (() => void) | undefined;
  #closing: Promise<void> | undefined;

  /** @param lease released by `close`. If the constructor throws, the caller must release it. */
  constructor(lease: EngineLease, options: RelayOptions) {
    assertKnownOptions(options, OPTIONS);
    const { clock } = lease.engine.ports;
    const logger = checkedLogger(options?.logger, lease.engine.ports.logger);
    this.#watch = (lease.engine.ports as RelayPorts).relayWatch;
    this.#store = openStore(options?.database, schemaPrefix(options?.databaseSchema), this.#watch?.locked ?? clock);
    const { database, listen = true, pollInterval = this.#store.pollMs } = options;
    const pollMs = durationWithin(pollInterval, "pollInterval", { min: 1, max: 3_600_000 });
    assertBoolean(listen, "listen");
    this.#lease = lease;
    this.#clock = clock;
    this.#log = new ThrottledLog(clock, logger, "Outbox relay");
    this.#events = new Emitter(["relayed", "failed", "error"], (error) =>
      this.#log.warn("listener", `a listener threw: ${loggedHeadline(error)}`),
    );
    this.#deferred = new DeferredRows(lease.engine, this.#store);
    this.#sender = new BatchSender(lease.engine, this.#deferred, { logger, onError: this.#report });
    this.#held = new HeldRows(lease.engine, this.#store, { relay: this.#relayHeld, onError: this.#report });
    if (isPool(database)) {
      this.#pool = database;
      // Without a listener, pg ends the process when an idle connection breaks.
      database.on("error", this.#report);
      if (listen)
        this.#listener = new CommitListener(database, { clock, onCommit: this.#notify, onError: this.#report });
    }
    this.#listener?.start();
    this.#stopWatching = onFatalError(lease.engine, (error) => this.#giveUp(error, logger));
    this.#loop = this.#run(pollMs);
  }

  /** Adds an event listener. */
  on<Name extends keyof RelayEvents>(name: Name, listener: (...args: RelayEvents[Name]) => void): this {
    this.#events.on(name, listener);
    return this;
  }

  /** Adds a listener for the next event only. */
  once<Name extends keyof RelayEvents>(name: Name, listener: (...args: RelayEvents[Name]) => void): this {
    this.#events.once(name, listener);
    return this;
  }

  /** Removes an event listener. */
  off<Name extends keyof RelayEvents>(name: Name, listener: (...args: RelayEvents[Name]) => void): this {
    this.#events.off(name, listener);
    return this;
  }

  /** Reads the lag and row counts from the database. Works while the queue server is unreachable. */
  async stats(): Promise<RelayStats> {
    return { ...(await this.#store.backlog()), relayed: this.#relayed };
  }

  /** Makes the rows that were set aside pending again and returns the count. */
  async retryFailed(): Promise<number> {
    const count = await this.#store.retryFailed();
    this.#notify();
    return count;
  }

  /** Stops after the current batch, waiting for it as long as `Queue.close` would. Other rows stay in the table. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** The engine never recovers from such an error, so retrying would only hide it. The rows stay in the table. */
  #giveUp(error: unknown, logger: Logger): void {
    if (!this.#events.emit("error", error)) {
      logger.error(`Outbox relay: stopped after a fatal error: ${loggedHeadline(error)}`);
      this.#lease.engine.ports.markFailed?.();
    }
    this.close().catch(this.#report);
  }

  async #close(): Promise<void> {
    this.#stopWatching();
    this.#wake?.();
    await within(
      this.#clock,
      Promise.all([this.#loop, this.#held.stop(), this.#listener?.stop()]),
      CLOSE_TIMEOUT_MS_DEFAULT,
    );
    this.#pool?.off("error", this.#report);
    await this.#sender.close();
    await this.#lease.release();
  }

  async #run(pollMs: number): Promise<void> {
    while (this.#closing === undefined) {
      this.#isNotified = false;
      try {
        const round = this.#relayBatch();
        this.#watch?.onRound(round);
        if (!(await within(this.#clock, round, ROUND_MS_MAX))) {
          throw new EchoMQError("timeout", `An outbox batch took over ${ROUND_MS_MAX} ms: check the database`);
        }
        const hadBatch = await round;
        this.#retryMs = 0;
        // SQLite and the embedded engine never yield to the event loop by themselves.
        if (hadBatch || this.#isNotified) await new Promise<void>((resolve) => this.#lease.engine.ports.later(resolve));
        else await this.#sleep(pollMs, this.#deferred.mayExist ? "unfinished" : "idle");
      } catch (error) {
        this.#retryMs = Math.min(Math.max(this.#retryMs * 2, RETRY_MS_MIN), RETRY_MS_MAX);
        this.#report(error);
        await this.#sleep(this.#retryMs, "unfinished");
      }
    }
  }

  /** Returns whether there was a batch. */
  async #relayBatch(): Promise<boolean> {
    await this.#deferred.release();
    const readAt = this.#clock.now();
    const batch = await this.#store.nextBatch(() => this.#sender.tokens.next(), this.#held.mayExist);
    const held = await this.#held.find();
    if (batch === undefined) return false;
    assertNotBehind(batch, held);
    this.#sender.tokens.noteRows(batch.token, batch.rowIds.length);
    const { queues, errors } = await this.#sender.send(this.#attemptAt(batch, readAt));
    const { engine } = this.#lease;
    for (const [queue, error] of errors) {
      if (engine.isCluster !== true || engine.state !== "ready") throw error;
      await this.#held.hold(batch, queue);
      this.#report(error);
    }
    const count = await this.#store.finish(batch.token);
    this.#relayed += count;
    await this.#expireReceipts(batch.token, queues, count < batch.rows.length).catch(this.#report);
    if (count > 0) this.#events.emit("relayed", count);
    return true;
  }

  /** If rows are left, another relay may have held some that this one has sent. They still need their receipt. */
  async #expireReceipts(token: string, queues: readonly string[], hasRowsLeft: boolean): Promise<void> {
    const held = hasRowsLeft ? await this.#held.find() : [];
    const needed = new Set(held.filter((one) => one.token === token).map(({ queue }) => queue));
    await this.#sender.expireReceipts(
      token,
      queues.filter((queue) => !needed.has(queue)),
    );
  }

  readonly #relayHeld = async (held: HeldQueue): Promise<void> => {
    const readAt = this.#clock.now();
    const { queues, errors } = await this.#sender.send(this.#attemptAt(await this.#store.heldBatch(held), readAt));
    if (errors.size > 0) throw errors.get(held.queue);
    const count = await this.#store.finishHeld(held);
    this.#relayed += count;
    this.#notify();
    await this.#sender.expireReceipts(held.token, queues).catch(this.#report);
    if (count > 0) this.#events.emit("relayed", count);
  };

  #attemptAt(batch: Batch, readAt: number): Attempt {
    const setAside = async (id: number, queue: string, error: unknown) => {
      await this.#store.setAside(batch.token, id, causeText(error));
      if (!this.#events.emit("failed", { id, queue }, error))
        this.#log.warn("failed", `row ${id} was set aside: ${loggedHeadline(error)}`);
    };
    return { ...batch, readAt, setAside };
  }

  async #sleep(ms: number, state: "idle" | "unfinished"): Promise<void> {
    if (this.#closing !== undefined) return;
    const woken = Promise.withResolvers<void>();
    this.#wake = woken.resolve;
    await within(this.#watch?.[state] ?? this.#clock, woken.promise, ms);
  }

  readonly #notify = (): void => {
    this.#isNotified = true;
    if (this.#retryMs === 0) this.#wake?.();
  };

  readonly #report = (error: unknown): void => {
    if (!this.#events.emit("error", error))
      this.#log.warn("error", `retrying after an error: ${loggedHeadline(error)}`);
  };
}

/** A batch that was opened while rows were being held, or by an earlier release, must not overtake them. */
function assertNotBehind({ token, rows }: Batch, held: readonly HeldQueue[]): void {
  const earlier = new Set(held.filter((one) => one.token !== token).map(({ queue }) => queue));
  const queue = rows.find((row) => earlier.has(row.queue))?.queue;
  if (queue === undefined) return;
  throw new EchoMQError("server_busy", `The outbox batch must wait for earlier rows of the queue ${quote(queue)}`);
}

function openStore(database: RelayOptions["database"], prefix: string, clock: Pick<Clock, "after">): OutboxStore {
  if (isSqlite(database)) {
    assertNoSchema(prefix);
    return sqliteStore(database, clock);
  }
  // A single pg client cannot reconnect, and would show the relay its own uncommitted rows.
  if (isPool(database) || (hasMethod(database, "query") && !hasMethod(database, "connect")))
    return postgresStore(database, prefix);
  throw new EchoMQError(
    "invalid_option",
    "database must be a pg.Pool (not a single client or URL) or a database of better-sqlite3 or node:sqlite",
    { details: { option: "database" } },
  );
}
