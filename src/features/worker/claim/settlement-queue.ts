/**
 * Queues settlements, in order, for the next TURN.
 *
 * They are run-length encoded by letter. The number of attempts that the turn loop holds bounds the queue.
 */

import { Ring } from "../../../core/support/ring-buffer.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import type { RetentionPolicy } from "../../command/retention-policy.ts";
import { policyArguments } from "../../command/turn-call.ts";
import type { Attempt, SettlementOp } from "../attempt.ts";

/** Together with the claims, this stays well below the protocol limit of 1000. */
export const SETTLEMENTS_PER_TURN_MAX = 128;

/** Result and error bytes per TURN. A single settlement may exceed it (docs/protocol/calls.md). */
export const SETTLEMENT_BYTES_MAX = 2 ** 20;

/** Whether a job with a TTL returns to the queue although its handler never started. */
function keepsExpiry({ expiry, op }: Attempt): boolean {
  return expiry !== undefined && (op === "b" || op === "d");
}

/** Encodes the `x` run, which restores TTLs and must precede the jobs' settlements. */
function expiryRun(attempts: readonly Attempt[]): Bytes[] {
  const rows = attempts.flatMap(({ claimed, expiry }) => [claimed.id, String(claimed.token), String(expiry?.serverAt)]);
  return ["x", String(attempts.length), ...rows];
}

/** A worker's unsent settlements. */
export class SettlementQueue {
  readonly #retention: RetentionPolicy;
  readonly #waiting: Ring<Attempt> = new Ring();

  /** @param retention the default retention. */
  constructor(retention: RetentionPolicy) {
    this.#retention = retention;
  }

  get length(): number {
    return this.#waiting.length;
  }

  push(attempt: Attempt): void {
    this.#waiting.push(attempt);
  }

  /** Moves one TURN's worth of settlements into `args` and returns them. Retention is only sent when it changes. */
  take(args: Bytes[]): Attempt[] {
    const attempts: Attempt[] = [];
    const from = args.length;
    let op: SettlementOp | undefined;
    let sent: RetentionPolicy | undefined;
    let countAt = 0;
    let count = 0;
    let bytes = 0;
    for (let next = this.#waiting.peek(); next !== undefined; next = this.#waiting.peek()) {
      for (const value of next.values) bytes += value.length;
      if (attempts.length === SETTLEMENTS_PER_TURN_MAX) break;
      if (bytes > SETTLEMENT_BYTES_MAX && attempts.length > 0) break;
      this.#waiting.shift();
      const retention = this.#policyToSend(next, sent);
      if (next.op !== op || retention !== undefined) {
        if (op !== undefined) args[countAt] = String(count);
        if (retention !== undefined) {
          args.push(...policyArguments(retention));
          sent = retention;
        }
        op = next.op;
        count = 0;
        countAt = args.push(op as Bytes, "") - 1;
      }
      args.push(next.claimed.id, String(next.claimed.token));
      for (const value of next.values) args.push(value);
      count += 1;
      attempts.push(next);
    }
    if (op !== undefined) args[countAt] = String(count);
    if (attempts.some(keepsExpiry)) args.splice(from, 0, ...expiryRun(attempts.filter(keepsExpiry)));
    return attempts;
  }

  /** The retention to send before a settlement; `undefined` if `sent` still applies. */
  #policyToSend(
    { op, retention = this.#retention }: Attempt,
    sent: RetentionPolicy | undefined,
  ): RetentionPolicy | undefined {
    if (op === "d" || op === "a" || op === "b" || op === "l" || op === "g" || op === "u") return undefined;
    if (sent === undefined) return retention.isPlain && (op === "c" || op === "r") ? undefined : retention;
    return sent === retention || sent.key === retention.key ? undefined : retention;
  }
}
