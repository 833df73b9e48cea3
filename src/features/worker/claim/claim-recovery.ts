/**
 * Finds the jobs that a TURN claimed for this worker when its reply was lost.
 *
 * No TURN may be in flight during a recovery, because its jobs would look lost too.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { unconfirmedWriteOf } from "../../../core/engine/unconfirmed-writes.ts";
import { bytesOf } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import type { QueueKeys } from "../../command/queue-keys.ts";
import { type TurnJob, turnJobs, turnReply } from "../../command/turn-call.ts";
import type { Expiry } from "../attempt.ts";
import { OUTAGE_DELAY_MS_MAX } from "./outage.ts";

/**
 * Rejects a lease that could expire while its claim waits for durability. Only a recovery extends such a lease, and it
 * starts after both TURNs in flight have timed out and the retry delay has passed.
 *
 * @throws EchoMQError `invalid_option`.
 */
export function assertLeaseOutlastsConfirmation({ claimTimeoutMs }: Engine, leaseMs: number): void {
  if (claimTimeoutMs === undefined) return;
  const leaseMsMin = 2 * (claimTimeoutMs + OUTAGE_DELAY_MS_MAX);
  if (leaseMs >= leaseMsMin) return;
  const rule = `With durability.claims and a durability.timeout of ${claimTimeoutMs} ms, lease must be at least`;
  throw new EchoMQError(
    "invalid_option",
    `${rule} ${leaseMsMin} ms, not ${leaseMs}: raise lease or lower the timeout`,
    {
      details: { option: "lease" },
    },
  );
}

/** Dependencies and callbacks of a {@link ClaimRecovery}. */
export interface ClaimRecoveryOptions {
  readonly engine: Engine;
  readonly keys: QueueKeys;
  readonly workerId: string;
  readonly leaseMs: number;
  /** Receives each reply, even an empty one, and the client time at which its request was sent. */
  readonly onFound: (jobs: readonly TurnJob[], sentAt: number) => void;
  readonly onError: (error: unknown) => void;
}

/** The lost-reply recovery of one worker. */
export class ClaimRecovery {
  readonly #options: ClaimRecoveryOptions;
  #isNeeded = false;
  #isRunning = false;
  #mayStartJobs = true;
  /** The deadlines of unconfirmed claims, by job ID. A claim clears its job's TTL, so `OWNED` cannot return them. */
  readonly #expiries = new Map<string, { readonly token: number; readonly expiry: Expiry }>();

  constructor(options: ClaimRecoveryOptions) {
    this.#options = options;
  }

  get isNeeded(): boolean {
    return this.#isNeeded;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Whether recovered jobs may start. Otherwise they are requeued. */
  get mayStartJobs(): boolean {
    return this.#mayStartJobs;
  }

  /** A started run was dropped, so a recovered job may carry a token that a handler has already used. */
  noteAbandonedRun(): void {
    this.#mayStartJobs = false;
  }

  /** Records that the worker may own jobs that it does not know about. */
  request(): void {
    this.#isNeeded = true;
  }

  /** Remembers the deadlines in the reply to a `TURN` that failed with `error`, if only its confirmation failed. */
  noteUnconfirmed(error: unknown, sentAt: number): void {
    const write = unconfirmedWriteOf(error);
    if (write === undefined) return;
    const { jobs, deadlines } = turnReply(write.reply);
    for (const { id, token } of jobs) {
      const deadline = deadlines?.get(id);
      if (deadline === undefined) continue;
      this.#expiries.set(id, { token, expiry: { serverAt: deadline.at, at: sentAt + deadline.leftMs } });
    }
  }

  /** The deadline by which a recovered job must start, if it is known. */
  expiryOf({ id, token }: TurnJob): Expiry | undefined {
    const noted = this.#expiries.get(id);
    return noted?.token === token ? noted.expiry : undefined;
  }

  /** Sends one `OWNED` for the worker's jobs other than `knownIds`. */
  run(knownIds: Iterable<string>): void {
    const { engine, keys, workerId, leaseMs, onFound, onError } = this.#options;
    const sentAt = engine.ports.clock.now();
    this.#isRunning = true;
    engine
      .act("OWNED", [keys.active, keys.base], [bytesOf(workerId), String(leaseMs), ...knownIds])
      .then(turnJobs)
      .then(
        (jobs) => {
          this.#isRunning = false;
          // A reply is limited in size, so only an empty one ends the recovery.
          this.#isNeeded = jobs.length > 0;
          if (jobs.length === 0) this.#expiries.clear();
          onFound(jobs, sentAt);
        },
        (error) => {
          this.#isRunning = false;
          onError(error);
        },
      );
  }
}
