/**
 * Runs a stream consumer's handler, and decides whether each record is acknowledged, retried or moved to the dead
 * stream. One record's failure never affects another.
 */

import { runInCleanContext } from "../engine/context-ports.ts";
import { bytesOf } from "../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../protocol/errors.ts";
import { quote } from "../protocol/quote.ts";
import { backoffDelayMs } from "../retry/backoff.ts";
import { errorBytes } from "../support/error-text.ts";
import { LongRunWatch } from "../support/long-run-watch.ts";
import { isServerTrouble } from "../support/server-trouble.ts";
import { ThrottledLog } from "../support/throttled-log.ts";
import { abortIfExpired, type HeldRecord } from "./in-flight-records.ts";
import type { StreamAcknowledger } from "./stream-acknowledger.ts";
import { streamKey } from "./stream-commands.ts";
import type { StreamHandler } from "./stream-events.ts";
import type { Delivery } from "./stream-group.ts";
import { REST_MS_MAX, type StreamParts } from "./stream-parts.ts";

/** Runs the handlers of one consumer. */
export class StreamRunner {
  readonly #parts: StreamParts;
  readonly #handler: StreamHandler;
  readonly #acknowledger: StreamAcknowledger;
  readonly #deadKey: string;
  readonly #longRuns: LongRunWatch<HeldRecord>;
  #isClosing = false;

  constructor(parts: StreamParts, handler: StreamHandler, acknowledger: StreamAcknowledger) {
    const { engine, settings } = parts;
    this.#parts = parts;
    this.#handler = handler;
    this.#acknowledger = acknowledger;
    this.#deadKey = streamKey(parts.queue, settings.deadStream);
    const log = new ThrottledLog(engine.ports.clock, settings.logger, `consumer of stream ${quote(parts.stream)}`);
    this.#longRuns = new LongRunWatch({
      clock: engine.ports.clock,
      warnAfterMs: settings.warnAfterMs,
      running: () => parts.hand.running(),
      onLongRun: ({ delivery }, runningMs) => {
        const message = `the handler of record ${delivery.entryId} has been running for ${runningMs} ms.`;
        log.warn("long-running", `${message} Raise warnAfter if this is expected.`);
        parts.emitter.emit("long-running", delivery, { runningMs });
      },
    });
  }

  /** Stops starting handlers. Running ones continue. */
  stop(): void {
    this.#isClosing = true;
    this.#longRuns.stop();
  }

  /** Starts handlers for ready records, up to the concurrency. */
  startHandlers(): void {
    const { concurrency, maxDeliveries } = this.#parts.settings;
    while (!this.#isClosing && this.#parts.hand.runningCount < concurrency) {
      const held = this.#parts.hand.next();
      if (held === undefined) return;
      held.startedAt = this.#parts.engine.ports.clock.now();
      this.#longRuns.noteStart();
      const isWornOut = maxDeliveries > 0 && held.delivery.attempts > maxDeliveries;
      const end = isWornOut ? this.#bury(held, tooOften(held.delivery)) : this.#handle(held);
      void end.then(() => {
        this.startHandlers();
        this.#parts.onRoom();
      });
    }
  }

  async #handle(held: HeldRecord): Promise<void> {
    const { group, consumer, maxDeliveries, backoff } = this.#parts.settings;
    const { delivery } = held;
    try {
      await runInCleanContext(this.#handler, delivery, { signal: held.abort.signal, group, consumer });
    } catch (error) {
      // It was taken over or is being released.
      if (held.stage !== "running" || isEchoMQError(held.abort.signal.reason, "closing")) return;
      held.isInterrupted = held.abort.signal.aborted || isServerTrouble(error);
      const isLast = maxDeliveries > 0 && delivery.attempts >= maxDeliveries;
      if (isLast && !held.isInterrupted) return await this.#bury(held, error);
      const delayMs = backoffDelayMs(backoff, delivery.attempts, () => this.#parts.engine.ports.random());
      this.#parts.hand.failed(held, this.#parts.now() + delayMs);
      this.#parts.emitter.emit("failed", delivery, error, "retry");
      return;
    } finally {
      // A handler that blocked the event loop gave the renewal timer no chance to notice.
      abortIfExpired(held, this.#parts.now() - this.#parts.settings.idleMs);
    }
    this.#parts.hand.ended(held);
    this.#acknowledger.add(delivery.entryId);
    this.#parts.emitter.emit("completed", delivery);
  }

  /** Moves a record to the dead stream, retrying with backoff on failure. */
  async #bury(held: HeldRecord, error: unknown): Promise<void> {
    const { delivery } = held;
    const { group, deadLength } = this.#parts.settings;
    const why = [
      "dead:error",
      errorBytes(error),
      "dead:group",
      bytesOf(group),
      "dead:stream",
      bytesOf(this.#parts.stream),
    ];
    why.push("dead:attempts", String(delivery.attempts));
    try {
      await this.#parts.group.bury(delivery, { key: this.#deadKey, keep: deadLength, why });
    } catch (failure) {
      this.#parts.hand.failed(held, this.#parts.now() + REST_MS_MAX);
      this.#parts.onError(failure);
      return;
    }
    this.#parts.hand.drop(delivery.entryId);
    this.#parts.emitter.emit("failed", delivery, error, "dead");
  }
}

function tooOften({ attempts }: Delivery): EchoMQError {
  return new EchoMQError("job_failed", `The record was delivered ${attempts} times without being acknowledged`);
}
