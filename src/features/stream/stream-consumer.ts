/// <reference lib="esnext.disposable" preserve="true" />
/**
 * The consumer group API and its shutdown order. The public `StreamConsumer` adds connection handling.
 *
 * A record is acknowledged only after its handler succeeds or it moves to the dead stream. Failures do not affect other
 * records, and memory is bounded (in-flight-records.ts). A deleted group is recreated from the start, because the new
 * stream is unread.
 */

import { onFatalError, reportUnhandledFatal } from "../../core/engine/fatal-error.ts";
import { queueStatus } from "../../core/engine/node-status.ts";
import { type AbortOptions, abortableWait } from "../../core/support/abort.ts";
import { Waits } from "../../core/support/condition-waits.ts";
import { WORKER_CLOSE_MS_DEFAULT } from "../../core/support/defaults.ts";
import { type DurationInput, durationMs } from "../../core/support/duration.ts";
import { Emitter } from "../../core/support/emitter.ts";
import type { EngineLease } from "../../core/support/engine-lease.ts";
import { assertKnownOptions } from "../../core/support/option-check.ts";
import { within } from "../../core/support/with-deadline.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { assertQueueName } from "../../protocol/key.ts";
import { quote } from "../../protocol/quote.ts";
import { DeadStreamTrimmer } from "./dead-stream-trimmer.ts";
import { abortHandler, InFlightRecords } from "./in-flight-records.ts";
import { streamKey } from "./stream-commands.ts";
import { STREAM_EVENT_NAMES, type StreamConsumerEvents, type StreamHandler } from "./stream-events.ts";
import { StreamGroup } from "./stream-group.ts";
import { type StreamConsumerOptions, streamSettings } from "./stream-options.ts";
import type { StreamParts } from "./stream-parts.ts";
import { StreamReader } from "./stream-reader.ts";
import { StreamRenewer } from "./stream-renewer.ts";
import { StreamRunner } from "./stream-runner.ts";

/** Time allowed for releasing records after the close deadline. */
const LAST_MS = 1000;

/** A member of a consumer group. */
export class StreamConsumerCore implements AsyncDisposable {
  readonly queueName: string;
  readonly streamName: string;
  /** The name of this consumer within its group. */
  readonly consumerName: string;
  readonly #lease: EngineLease;
  readonly #parts: StreamParts;
  readonly #reader: StreamReader;
  readonly #runner: StreamRunner;
  readonly #renewer: StreamRenewer;
  readonly #deadTrimmer: DeadStreamTrimmer;
  #stopWatching: () => void = () => undefined;
  #loop: Promise<void> | undefined;
  /** The last clock reading, to detect backward jumps. */
  #readAt = 0;
  #setBackMs = 0;
  #closing: Promise<void> | undefined;
  #isClosing = false;

  /**
   * Starts consuming unless `autorun` is false.
   *
   * @param lease the engine reference. `close` releases it; the caller must if this throws.
   * @throws EchoMQError `invalid_queue`, `invalid_stream`, `invalid_name`, `invalid_handler`, `unknown_option`,
   *   `invalid_option`.
   */
  constructor(
    queueName: string,
    streamName: string,
    handler: StreamHandler,
    lease: EngineLease,
    options: StreamConsumerOptions,
  ) {
    assertQueueName(queueName);
    streamKey(queueName, streamName);
    if (typeof handler !== "function") {
      throw new EchoMQError(
        "invalid_handler",
        `The handler must be a function (record, context), not ${quote(handler)}`,
      );
    }
    const { engine } = lease;
    const place = { engine, queue: queueName, stream: streamName };
    const settings = streamSettings(options, place);
    const { group, consumer, logger } = settings;
    this.queueName = queueName;
    this.streamName = streamName;
    this.consumerName = consumer;
    this.#lease = lease;
    this.#parts = {
      ...place,
      settings,
      group: new StreamGroup(engine, { queue: queueName, stream: streamName, group, consumer }),
      inFlight: new InFlightRecords(settings.prefetch + settings.concurrency),
      emitter: new Emitter<StreamConsumerEvents>(STREAM_EVENT_NAMES, (error) =>
        logger.warn("A stream consumer listener threw", { stream: streamName, error }),
      ),
      waits: new Waits(),
      now: () => this.#now(),
      onError: (error) => this.#report(error),
      onRoom: () => {
        this.#parts.waits.check();
        this.#reader.wake();
      },
    };
    this.#runner = new StreamRunner(this.#parts, handler);
    this.#renewer = new StreamRenewer(this.#parts, this.#runner);
    this.#deadTrimmer = new DeadStreamTrimmer(this.#parts);
    this.#reader = new StreamReader(this.#parts, this.#runner);
    if (options.autorun !== false) this.run();
  }

  /** Starts consuming. Idempotent. */
  run(): void {
    if (this.#loop !== undefined || this.#isClosing) return;
    this.#stopWatching = onFatalError(this.#parts.engine, (error) => this.#giveUp(error));
    this.#loop = this.#reader.run();
    this.#renewer.start();
    if (this.#parts.settings.deadLength === undefined) this.#deadTrimmer.start();
  }

  /** Whether the consumer is running. */
  isRunning(): boolean {
    return this.#loop !== undefined && !this.#isClosing;
  }

  /** Resolves once the group exists and will receive new records, or when the consumer closes. */
  waitUntilReady(options?: AbortOptions): Promise<void> {
    return abortableWait("waitUntilReady", options, () =>
      this.#parts.waits.until(() => this.#reader.isReady || this.#isClosing),
    );
  }

  /** Resolves once no records are in flight and the server has no new one for the group, or the consumer has closed. */
  idle(options?: AbortOptions): Promise<void> {
    return abortableWait("idle", options, () => this.#parts.waits.until(this.#reader.checkIdle()));
  }

  /** Adds a listener. Throws `unknown_option` for an unknown event. */
  on<Name extends keyof StreamConsumerEvents>(
    name: Name,
    listener: (...args: StreamConsumerEvents[Name]) => unknown,
  ): this {
    this.#parts.emitter.on(name, listener);
    return this;
  }

  /** Adds a one-time listener. */
  once<Name extends keyof StreamConsumerEvents>(
    name: Name,
    listener: (...args: StreamConsumerEvents[Name]) => unknown,
  ): this {
    this.#parts.emitter.once(name, listener);
    return this;
  }

  /** Removes the earliest registration of a listener, if any. */
  off<Name extends keyof StreamConsumerEvents>(
    name: Name,
    listener: (...args: StreamConsumerEvents[Name]) => unknown,
  ): this {
    this.#parts.emitter.off(name, listener);
    return this;
  }

  /**
   * Stops reading, waits for running handlers and releases the remaining records. Unstarted records do not use a
   * delivery. Idempotent. If one of the handlers awaits the call, it resolves once the shutdown has begun.
   *
   * @param options.timeout how long handlers may take; default 25 s.
   */
  close(options: { readonly timeout?: DurationInput } = {}): Promise<void> {
    assertKnownOptions(options, { owner: "close", known: ["timeout"] });
    const timeoutMs = durationMs(options.timeout ?? WORKER_CLOSE_MS_DEFAULT, "timeout");
    this.#closing ??= this.#close(timeoutMs);
    return this.#parts.inFlight.runningCount === 0
      ? this.#closing
      : this.#runner.tracker.unlessHandlerWaits(this.#closing);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #close(timeoutMs: number): Promise<void> {
    const { engine, inFlight, waits, emitter } = this.#parts;
    const { clock } = engine.ports;
    const deadlineAt = this.#now() + timeoutMs;
    this.#isClosing = true;
    this.#stopWatching();
    waits.check();
    this.#runner.stop();
    // Its round may be waiting out an outage, and can be cut short at any point.
    void this.#deadTrimmer.stop();
    await this.#reader.stop();
    const quiet = waits.until(() => inFlight.runningCount === 0 && this.#runner.acknowledger.pending.size === 0);
    await within(clock, quiet, timeoutMs);
    await within(clock, this.#loop ?? Promise.resolve(), Math.max(LAST_MS, deadlineAt - this.#now()));
    for (const held of inFlight.running())
      abortHandler(held, "closing", "The consumer is closing and will release the record");
    this.#renewer.stop();
    if (queueStatus(engine, this.queueName).state === "ready") await within(clock, this.#giveAllBack(), LAST_MS);
    waits.end();
    await this.#lease.release();
    emitter.emit("closed");
  }

  /** Releases the remaining records, or leaves the group if there are none. */
  async #giveAllBack(): Promise<void> {
    const { inFlight, group, settings } = this.#parts;
    const left = inFlight.all().filter(({ delivery }) => !this.#runner.acknowledger.pending.has(delivery.entryId));
    try {
      await Promise.all(
        left.map(({ delivery, stage, isInterrupted }) => {
          const attempts = stage === "ready" || isInterrupted ? delivery.attempts - 1 : delivery.attempts;
          return group.giveBack(delivery.entryId, settings.idleMs, attempts);
        }),
      );
      await group.leave();
    } catch (error) {
      settings.logger.debug("Could not release records; other consumers will claim them once idle", { error });
    }
  }

  /** Closes after a fatal error, so that the process can exit. */
  #giveUp(error: unknown): void {
    const { engine, emitter, settings } = this.#parts;
    // A later call of `close` reports a failed disconnect.
    this.close({ timeout: 0 }).catch(() => undefined);
    if (emitter.emit("error", error)) return;
    const subject = `StreamConsumer of ${quote(this.streamName)} in queue ${this.queueName}`;
    reportUnhandledFatal(error, { subject, logger: settings.logger, ports: engine.ports });
  }

  #report(error: unknown): void {
    if (isEchoMQError(error) && error.retryable) return;
    const { emitter, settings } = this.#parts;
    if (this.#isClosing || emitter.emit("error", error)) return;
    settings.logger.warn("Could not read the stream", { queue: this.queueName, stream: this.streamName, error });
  }

  /** Monotonic client time, so that setting the clock back does not delay retries and renewals. */
  #now(): number {
    const readAt = this.#parts.engine.ports.clock.now();
    this.#setBackMs += Math.max(0, this.#readAt - readAt);
    this.#readAt = readAt;
    return readAt + this.#setBackMs;
  }
}
