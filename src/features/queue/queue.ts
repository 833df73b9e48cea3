/// <reference lib="esnext.disposable" preserve="true" />
/**
 * The producer API: adds, reads and manages jobs. `Queue` adds a connection to this class.
 *
 * This file has the constructor, events and `close`. The other methods are grouped by task in the `*-methods.ts` files:
 * adding, job, query, admin, settings and scheduler. Each of those classes extends the previous one, only so that users
 * get one object with ordinary, overridable methods. They have no state of their own; it is all in `QueueContext`.
 *
 * Input is validated before any write. Expected outcomes (duplicate, gone, locked) are returned, not thrown.
 */

import { queueStatus } from "../../core/engine/node-status.ts";
import { CLOSE_TIMEOUT_MS_DEFAULT } from "../../core/support/defaults.ts";
import { type Duration, durationMs } from "../../core/support/duration.ts";
import type { EngineLease } from "../../core/support/engine-lease.ts";
import { assertKnownOptions } from "../../core/support/option-check.ts";
import { assertQueueName } from "../../protocol/key.ts";
import type { Jobs } from "../command/job-commands.ts";
import { checkedEventsOption, setEventKeeping } from "../event/event-storage.ts";
import type { JobActions } from "../job/job.ts";
import { CONTEXT, QueueContext } from "./queue-context.ts";
import { checkQueueOptions, type PayloadMap, type QueueOptions } from "./queue-options.ts";
import type { LocalQueueEvents } from "./queue-reporter.ts";
import { SchedulerMethods } from "./scheduler-methods.ts";

/** The producer API of a queue. */
export class QueueCore<Payloads extends PayloadMap<Payloads> = Record<string, unknown>>
  extends SchedulerMethods<Payloads>
  implements JobActions, AsyncDisposable
{
  readonly name: string;
  readonly #lease: EngineLease;
  readonly #context: QueueContext;
  #closing: Promise<void> | undefined;

  /**
   * @param lease released by `close`. If the constructor throws, the caller must release it.
   * @throws EchoMQError `invalid_queue`, `unknown_option`, `invalid_option`.
   */
  constructor(name: string, lease: EngineLease, options: QueueOptions<Payloads> = {}) {
    super();
    assertQueueName(name);
    checkQueueOptions(options);
    const context = new QueueContext({ engine: lease.engine, queue: name, actions: this, options });
    this.name = name;
    this.#lease = lease;
    this.#context = context;
    const keeping = checkedEventsOption(options.events);
    if (keeping !== undefined) setEventKeeping(context, keeping).catch((error) => context.reporter.report(error));
  }

  protected get [CONTEXT](): QueueContext {
    return this.#context;
  }

  /** The low-level commands on the same engine. */
  get jobs(): Jobs {
    return this.#context.jobs;
  }

  /** Resolves when the connection is ready. Rejects if it fails permanently. */
  waitUntilReady(): Promise<void> {
    return queueStatus(this.#lease.engine, this.name).ready();
  }

  /**
   * Adds an event listener. Its errors are logged.
   *
   * @throws EchoMQError `unknown_option` for an unknown event, `invalid_option` for an invalid listener.
   */
  on<Name extends keyof LocalQueueEvents>(name: Name, listener: (...args: LocalQueueEvents[Name]) => unknown): this {
    this.#context.reporter.events.on(name, listener);
    return this;
  }

  /** Like {@link QueueCore.on}, but the listener runs only once. */
  once<Name extends keyof LocalQueueEvents>(name: Name, listener: (...args: LocalQueueEvents[Name]) => unknown): this {
    this.#context.reporter.events.once(name, listener);
    return this;
  }

  /** Removes a listener, if it is registered. */
  off<Name extends keyof LocalQueueEvents>(name: Name, listener: (...args: LocalQueueEvents[Name]) => unknown): this {
    this.#context.reporter.events.off(name, listener);
    return this;
  }

  /**
   * Rejects new calls, waits for adds in flight and releases the connection. Finishes within about two seconds of the
   * timeout, even during an outage.
   *
   * @param options.timeout how long to wait for adds, default 5 s.
   * @throws EchoMQError `unknown_option` or `invalid_option`; the queue stays open.
   */
  close(options: { readonly timeout?: Duration } = {}): Promise<void> {
    assertKnownOptions(options, { owner: "close", known: ["timeout"] });
    const timeoutMs = durationMs(options.timeout ?? CLOSE_TIMEOUT_MS_DEFAULT, "timeout");
    this.#closing ??= this.#close(timeoutMs);
    return this.#closing;
  }

  /** Calls `close` at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(timeoutMs: number): Promise<void> {
    await this.#context.close(timeoutMs);
    try {
      await this.#lease.release();
    } finally {
      this.#context.reporter.events.emit("closed");
    }
  }
}
