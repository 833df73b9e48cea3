/**
 * Keeps new jobs off a server that evicts keys (docs/operate/sizing.md#eviction).
 *
 * It judges commands just before they are sent, so that no producer can bypass it, and each session by itself, because
 * the nodes of a cluster and a promoted replica have their own settings. An add to a safe server never waits for it.
 */

import { EVICTION_ADVICE, evictionError, evictionPolicyOf, evictionText } from "../../core/engine/eviction.ts";
import type { Ports } from "../../core/engine/ports.ts";
import { ADDING } from "../../protocol/adding.ts";
import { OVERDRAWING } from "../../protocol/command-classes.generated.ts";
import type { EchoMQError } from "../../protocol/errors.ts";
import type { Verb } from "../../protocol/verbs.generated.ts";
import type { PendingContent } from "./call/pending-call.ts";
import { runOnSession } from "./call/run-on-session.ts";
import type { Session } from "./client-types.ts";
import type { RunCommand } from "./fence.ts";
import { inform } from "./suitability.ts";

/** A safe server's policy is read again with an add after this long. That bounds how late a change is noticed. */
const READING_MS = 60_000;

/** The commands that create a job or a stream's record. `PUT` is absent, because BullMQ accepts any server. */
const GUARDED: ReadonlySet<Verb> = new Set([...ADDING, "SAPPEND"]);

/** What is known of one session's server. */
interface Reading {
  /** The policy by which it evicts keys, or may do so. */
  policy: string | undefined;
  /** When the last read began. */
  at: number;
  /** The read in flight. All adds share it, which keeps them in order. */
  pending: Promise<EchoMQError | undefined> | undefined;
}

/** The eviction policies of one engine's servers. */
export class EvictionGuard {
  readonly #ports: Ports;
  readonly #timeoutMs: number;
  readonly #readings = new WeakMap<Session, Reading>();
  /** The last evicting policy that a new session has had. A probe cannot tell which session it runs on. */
  #probedPolicy: string | undefined;
  #hasWarned = false;

  /** @param timeoutMs how long a read may take. */
  constructor(ports: Ports, timeoutMs: number) {
    this.#ports = ports;
    this.#timeoutMs = timeoutMs;
  }

  /** Reads the policy while a session is being prepared, so that its first add needs no further round trip. */
  async probe(runCommand: RunCommand): Promise<void> {
    this.#probedPolicy = (await readPolicy(runCommand)) ?? this.#probedPolicy;
  }

  /** Registers a prepared session. Once any probe has found eviction, a session's first add checks for itself. */
  onUp(session: Session): void {
    this.#readings.set(session, { policy: this.#probedPolicy, at: this.#ports.clock.now(), pending: undefined });
  }

  /**
   * Returns `undefined` if a call may be sent now. Otherwise it reads the policy again, because an operator may have
   * corrected it, and resolves to the call's error if it still evicts. The promise never rejects.
   */
  check(call: PendingContent, session: Session): Promise<EchoMQError | undefined> | undefined {
    const isBullmqAdd = call.operation?.command === "PUT";
    const reading = isBullmqAdd || startsWork(call) ? this.#readings.get(session) : undefined;
    if (reading === undefined) return undefined;
    if (reading.policy === undefined) {
      if (Math.abs(this.#ports.clock.now() - reading.at) >= READING_MS) void this.#read(session, reading);
      return undefined;
    }
    if (!isBullmqAdd) return this.#read(session, reading);
    this.#warnOnce(reading.policy);
    return undefined;
  }

  #read(session: Session, reading: Reading): Promise<EchoMQError | undefined> {
    reading.at = this.#ports.clock.now();
    reading.pending ??= this.#update(session, reading);
    return reading.pending;
  }

  async #update(session: Session, reading: Reading): Promise<EchoMQError | undefined> {
    const limit = { clock: this.#ports.clock, timeoutMs: this.#timeoutMs };
    // If the server is busy or unreachable, what was known still holds.
    reading.policy = await readPolicy((parts) => runOnSession(session, parts, limit)).catch(() => reading.policy);
    reading.pending = undefined;
    return reading.policy === undefined ? undefined : evictionError(reading.policy);
  }

  /** BullMQ warns of such a server too. */
  #warnOnce(policy: string): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#ports.logger.warn(`${evictionText(policy)}. ${EVICTION_ADVICE}.`, { code: "EVICTION_POLICY", policy });
  }
}

/** Whether a call stores new work. A running job's adds have a time limit, and belong to work that was accepted. */
function startsWork({ operation, head, args }: PendingContent): boolean {
  // An append chooses its record's ID. The copy of a dead record and BullMQ's events leave that to the server.
  if (operation === undefined) return head.name === "xadd" && /^\d/.test(args[1] ?? "");
  const { command } = operation;
  const keyword = operation.args[0];
  return GUARDED.has(command) && !(OVERDRAWING.has(command) && (keyword === "until" || keyword === "overdraw"));
}

/** A server that forbids `INFO` is trusted, because no setting of its policy could satisfy this check. */
async function readPolicy(runCommand: RunCommand): Promise<string | undefined> {
  return evictionPolicyOf(String(await inform(runCommand, "memory")));
}
