/**
 * Confirms that the writes of one command session are durable.
 *
 * `WAIT` blocks its socket, so it runs on a second one. It also covers only its own socket's writes, so each round
 * first writes a marker there: replication and the AOF are ordered, so a durable marker implies that everything before
 * it is durable. That includes a resent add which found its job and wrote nothing.
 *
 * Invariants: a round covers only calls whose reply came before its marker was sent, and both sockets lead to the same
 * server process, which the run ID proves.
 */

import type { Ports, Timer } from "../../../core/engine/ports.ts";
import { isRejectedFor } from "../../../core/engine/rejection-reason.ts";
import { timeoutAfter } from "../../../core/support/timeout-after.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { causeText } from "../../../protocol/cause-text.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { runOnSession } from "../call/run-on-session.ts";
import type { Client, Session } from "../client-types.ts";
import type { RunCommand } from "../fence.ts";
import { HEARTBEAT_TIMEOUT_MS, Link } from "../session/link.ts";
import { infoField } from "../suitability.ts";
import { type Durability, repliesAreDurable, shortfallOf, waitCommand } from "./requirement.ts";

/**
 * A write that no other client can observe. Once a script has sent a write command it may go on at `maxmemory`, so it
 * starts with a `DEL`. The flag `allow-oom` would need Redis 7.
 */
const MARKER_SCRIPT = "redis.call('DEL', KEYS[1]) redis.call('SET', KEYS[1], '') return redis.call('DEL', KEYS[1])";

/** Longest single `WAIT`, in ms. Far below the timeout of the heartbeat that queues behind it. */
const WAIT_MS_MAX = 1000;

interface Waiter {
  readonly markerKey: Bytes;
  readonly timer: Timer;
  readonly resolve: () => void;
  readonly reject: (error: EchoMQError) => void;
}

/** Dependencies of {@link Confirmer}. */
export interface ConfirmerOptions {
  readonly durability: Durability;
  readonly ports: Ports;
  /** The session that carries the writes, and the client that it came from. */
  readonly session: Session;
  readonly client: Client;
}

/** Lives as long as its command session. Its own socket opens at the first confirmation. */
export class Confirmer {
  readonly #options: ConfirmerOptions;
  readonly #link: Link;
  readonly #waiters = new Set<Waiter>();
  #socket: Session | undefined;
  #needsWait = true;
  #isRunning = false;
  /** What the last `WAIT` reported as missing. */
  #shortfall: string | undefined;

  constructor(options: ConfirmerOptions) {
    this.#options = options;
    this.#link = new Link({
      client: options.client,
      role: "blocking",
      isUrgent: true,
      ports: options.ports,
      isServerUp: () => true,
      isProven: () => true,
      prepare: (question) => this.#assertSameServer(question),
      onUp: (session) => {
        this.#socket = session;
        void this.#run();
      },
      onDown: () => {
        this.#socket = undefined;
      },
      onFinal: (error) => this.#settle(this.#waiters, notDurable(error.message)),
    });
  }

  get pendingCount(): number {
    return this.#waiters.size;
  }

  /**
   * Resolves once everything that the command session has had a reply for is durable.
   *
   * @param markerKey an unused key that this server owns.
   * @throws EchoMQError `not_durable`, or `disconnected` when the server is lost or demoted.
   */
  confirm(markerKey: Bytes): Promise<void> {
    const { ports, durability } = this.#options;
    return new Promise((resolve, reject) => {
      const timer = timeoutAfter(ports.clock, durability.timeoutMs, () => {
        const reason = causeText(this.#link.cause ?? this.#shortfall ?? "the server has not confirmed it");
        this.#settle([waiter], notDurable(`after ${durability.timeoutMs} ms, ${reason}`));
      });
      const waiter: Waiter = { markerKey, timer, resolve, reject };
      this.#waiters.add(waiter);
      this.#link.start();
      void this.#run();
    });
  }

  /** Rejects the unconfirmed calls and closes the socket. */
  close(error: EchoMQError): Promise<void> {
    this.#settle(this.#waiters, error);
    return this.#link.close();
  }

  async #assertSameServer(question: RunCommand): Promise<void> {
    const { session, durability } = this.#options;
    const [own, other] = await Promise.all([
      question(["INFO", "server"]),
      this.#runCommand(session)(["INFO", "server"]),
    ]);
    if (infoField(own, "run_id") !== infoField(other, "run_id")) {
      throw new Error("the address now points to a different server from the one that stored the job");
    }
    this.#needsWait = !repliesAreDurable(durability, own);
  }

  async #run(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    while (this.#socket !== undefined && this.#waiters.size > 0) {
      const socket = this.#socket;
      const round = [...this.#waiters];
      try {
        if (this.#needsWait) await this.#waitFor(round, this.#runCommand(socket));
        this.#settle(round);
      } catch (error) {
        this.#onRoundFailed(round, socket, error);
      }
    }
    this.#isRunning = false;
  }

  /** Returns when the round is durable or none of its calls is waiting any more. */
  async #waitFor(round: readonly Waiter[], question: RunCommand): Promise<void> {
    const { durability } = this.#options;
    // Half the timeout, so that an add that times out can report what was missing.
    const wait = waitCommand(durability, Math.min(WAIT_MS_MAX, Math.ceil(durability.timeoutMs / 2)));
    const marker = ["EVAL", MARKER_SCRIPT, "1", round[0]?.markerKey ?? ""];
    const [, reply] = await Promise.all([question(marker), question(wait)]);
    this.#shortfall = shortfallOf(durability, reply);
    while (this.#shortfall !== undefined && round.some((waiter) => this.#waiters.has(waiter))) {
      this.#shortfall = shortfallOf(durability, await question(wait));
    }
  }

  #onRoundFailed(round: readonly Waiter[], socket: Session, error: unknown): void {
    const reason = causeText(error);
    if (isEchoMQError(error, "disconnected")) {
      // The next socket repeats the round. If the server is gone, the command session ends and closes this confirmer.
      if (this.#socket === socket) this.#socket = undefined;
    } else if (isRejectedFor(error, "not_primary")) {
      this.#settle(this.#waiters, lostBeforeConfirmation(error));
    } else {
      this.#settle(round, notDurable(reason));
    }
  }

  #settle(waiters: Iterable<Waiter>, error?: EchoMQError): void {
    for (const waiter of waiters) {
      if (!this.#waiters.delete(waiter)) continue;
      waiter.timer.cancel();
      if (error === undefined) waiter.resolve();
      else waiter.reject(error);
    }
  }

  #runCommand(session: Session): RunCommand {
    return (parts) =>
      runOnSession(session, parts, { clock: this.#options.ports.clock, timeoutMs: HEARTBEAT_TIMEOUT_MS });
  }
}

/** The error for an add whose server was lost or demoted before it confirmed. `retryOnDisconnect` resends such adds. */
export function lostBeforeConfirmation(cause: unknown): EchoMQError {
  const text = `The primary was lost before it confirmed durability (${causeText(cause)}). Retry with the same ID.`;
  return new EchoMQError("disconnected", text, { cause, details: { sent: true } });
}

function notDurable(reason: string): EchoMQError {
  const text = `The primary stored the write, but it is not confirmed as durable: ${reason.replace(/\.$/, "")}.`;
  return new EchoMQError("not_durable", `${text} The job may still run.`, { details: { sent: true } });
}
