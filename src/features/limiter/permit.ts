/** One permit of a limiter, from the first request until its release. */

import type { Engine } from "../../core/engine/engine.ts";
import { statusOf } from "../../core/engine/node-status.ts";
import type { Timer } from "../../core/engine/ports.ts";
import { LEASE_MS_MAX } from "../../core/support/defaults.ts";
import type { SignalLike } from "../../core/support/signal.ts";
import type { ThrottledLog } from "../../core/support/throttled-log.ts";
import { within } from "../../core/support/with-deadline.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../command/command-reply.ts";
import { limiterDelay } from "../retry/control-error.ts";
import type { LimiterSettings } from "./limiter-options.ts";

/** Renewals per lease period, so that one failure does not lose the permit. */
const RENEWALS_PER_LEASE = 3;

/** How long a finished call waits for its release. An unreleased permit expires. */
const RELEASE_WAIT_MS = 1000;

/** What the permits of one limiter share. */
export interface PermitSource {
  readonly name: string;
  readonly engine: Engine;
  readonly settings: LimiterSettings;
  readonly log: ThrottledLog<"release" | "renewal" | "expired">;
}

/** The handler that asks for a permit. */
export interface Caller {
  /** Empty for a batch. */
  readonly jobId: string;
  readonly signal: SignalLike | undefined;
}

export class Permit {
  readonly #source: PermitSource;
  readonly #keys: readonly Bytes[];
  readonly #id: Bytes;
  /** The server may list this permit as waiting or held. */
  #isListed = false;
  #grantedAt: number | undefined;
  #renewal: Timer | undefined;
  #wake: (() => void) | undefined;

  constructor(source: PermitSource, keys: readonly Bytes[], id: Bytes) {
    this.#source = source;
    this.#keys = keys;
    this.#id = id;
  }

  /**
   * Resolves when the permit is granted. Call {@link Permit.release} afterwards, even if this rejects.
   *
   * @throws DelayedError if no permit is free in time; the signal's reason; a connection error.
   */
  async acquire({ jobId, signal }: Caller): Promise<void> {
    const { name, engine, settings } = this.#source;
    const { clock } = engine.ports;
    const limits = [this.#id, jobId, String(settings.concurrency), String(settings.leaseMs)];
    const deadline = clock.now() + settings.waitMs;
    for (let waitMs = settings.waitMs; ; ) {
      signal?.throwIfAborted();
      this.#isListed = true;
      const reply = listOf(await engine.act("ACQUIRE", this.#keys, [...limits, String(waitMs), ...settings.rates]));
      const [outcome, ms] = [bytesReply(reply[0] ?? null), numberReply(reply[1] ?? null)];
      this.#isListed = outcome === "wait" || (outcome === "granted" && settings.concurrency > 0);
      if (outcome === "granted") break;
      if (outcome === "later") throw limiterDelay(name, ms);
      await this.#sleep(ms, signal);
      // The clock may have been set back.
      waitMs = Math.max(0, Math.min(waitMs - 1, Math.floor(deadline - clock.now())));
    }
    this.#grantedAt = clock.now();
    signal?.throwIfAborted();
    if (this.#isListed) this.#renewLater();
  }

  /** Makes a waiting permit ask again at once. Returns whether it was waiting. */
  wake(): boolean {
    const wake = this.#wake;
    wake?.();
    return wake !== undefined;
  }

  /** Releases the permit or its place among the waiters. Returns whether there was one. Never rejects. */
  async release(): Promise<boolean> {
    this.#renewal?.cancel();
    if (!this.#isListed) return false;
    this.#isListed = false;
    const { engine, log } = this.#source;
    const { clock } = engine.ports;
    const heldMs = Math.min(LEASE_MS_MAX, Math.max(0, Math.round(clock.now() - (this.#grantedAt ?? clock.now()))));
    const released = engine.act("PERMIT", this.#keys, [this.#id, "0", String(heldMs)]).catch((error: unknown) => {
      if (this.#grantedAt !== undefined)
        log.warn("release", "could not release a permit, which will expire.", { error });
    });
    if (statusOf(engine, this.#keys[0] ?? "").state === "ready") await within(clock, released, RELEASE_WAIT_MS);
    return true;
  }

  #sleep(ms: number, signal: SignalLike | undefined): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#wake = undefined;
        timer.cancel();
        signal?.removeEventListener("abort", wake);
        resolve();
      };
      const timer = this.#source.engine.ports.clock.after(ms, wake);
      this.#wake = wake;
      signal?.addEventListener("abort", wake);
      if (signal?.aborted === true) wake();
    });
  }

  #renewLater(): void {
    const { engine, settings } = this.#source;
    const ms = Math.floor(settings.leaseMs / RENEWALS_PER_LEASE);
    this.#renewal = engine.ports.clock.after(ms, () => void this.#renew(), { background: true });
  }

  async #renew(): Promise<void> {
    const { engine, settings, log } = this.#source;
    try {
      const wasHeld = await engine.act("PERMIT", this.#keys, [this.#id, String(settings.leaseMs), "0"]);
      const advice = "Raise lease if your code blocks the event loop.";
      if (wasHeld === 0) log.warn("expired", `a permit expired while in use, so the limit may be exceeded. ${advice}`);
    } catch (error) {
      if (engine.state === "closed") return;
      log.warn("renewal", "could not renew a permit.", { error });
    }
    if (this.#isListed) this.#renewLater();
  }
}
