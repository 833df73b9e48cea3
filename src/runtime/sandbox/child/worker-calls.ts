/**
 * Sends a handler's calls to the worker and matches the replies.
 *
 * A synchronous loop cannot await its progress and log calls, and can make them faster than the worker stores them.
 * That would keep the worker from renewing leases, so the excess is held here, and only the newest values are kept.
 */

import Denque from "denque";
import type { Clock } from "../../../core/engine/ports.ts";
import type { Call, Outcome } from "../messages.ts";
import { unpackError } from "../packed-error.ts";
import { received } from "../sent-value.ts";

type Request = Omit<Call, "emq" | "call">;

/** Progress and log calls are held while this many calls have no reply. */
const IN_FLIGHT_MAX = 100;
/** Beyond this many held log lines, the oldest are dropped. */
const HELD_LINES_MAX = 10_000;

/** A blocked event loop receives no replies, so held calls are also released by time. */
const RELEASE_EVERY_MS = 100;
const LINES_PER_RELEASE = 100;

export class WorkerCalls {
  readonly #clock: Clock;
  readonly #send: (call: Call) => void;
  readonly #inFlight = new Map<number, { resolve(value: unknown): void; reject(error: unknown): void }>();
  readonly #heldLines: Denque<Request> = new Denque();
  #heldProgress: Request | undefined;
  #releasedAt = 0;
  #count = 0;

  constructor(clock: Clock, send: (call: Call) => void) {
    this.#clock = clock;
    this.#send = send;
  }

  /** A held call resolves like a write that the server has not confirmed. */
  readonly forward = (request: Request): Promise<unknown> => {
    const isLog = request.method === "log";
    const isBestEffort = isLog || request.method === "updateProgress";
    if (!isBestEffort || this.#inFlight.size < IN_FLIGHT_MAX) {
      this.release();
      return isBestEffort ? this.#callUnawaited(request) : this.#call(request);
    }
    if (isLog) this.#heldLines.push(request);
    else this.#heldProgress = request;
    if (this.#heldLines.length > HELD_LINES_MAX) this.#heldLines.shift();
    if (Math.abs(this.#clock.now() - this.#releasedAt) >= RELEASE_EVERY_MS) {
      this.#releasedAt = this.#clock.now();
      this.release(LINES_PER_RELEASE);
    }
    return Promise.resolve(isLog ? 0 : "ok");
  };

  onReply(call: number, { error, ...reply }: Outcome): void {
    const waiter = this.#inFlight.get(call);
    this.#inFlight.delete(call);
    if (error === undefined) waiter?.resolve(received(reply));
    else waiter?.reject(unpackError(error));
    this.release(1);
  }

  /** Sends the held progress and the oldest held lines. */
  release(lineCount: number = HELD_LINES_MAX): void {
    if (this.#heldProgress !== undefined) void this.#callUnawaited(this.#heldProgress);
    this.#heldProgress = undefined;
    for (let left = lineCount; left > 0; left--) {
      const line = this.#heldLines.shift();
      if (line === undefined) return;
      void this.#callUnawaited(line);
    }
  }

  /** The handler may ignore the result, and a rejection must not crash the sandbox then. */
  #callUnawaited(request: Request): Promise<unknown> {
    const reply = this.#call(request);
    reply.catch(() => {});
    return reply;
  }

  #call(request: Request): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const call = ++this.#count;
      this.#send({ emq: "call", call, ...request });
      this.#inFlight.set(call, { resolve, reject });
    });
  }
}
