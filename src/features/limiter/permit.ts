/** One permit of a limiter, from the first request until its release. */

import type { Engine } from "../../core/engine/engine.ts";
import { statusOf } from "../../core/engine/node-status.ts";
import type { Timer } from "../../core/engine/ports.ts";
import { onAbort } from "../../core/support/abort.ts";
import type { SignalLike } from "../../core/support/signal.ts";
import type { ThrottledLog } from "../../core/support/throttled-log.ts";
import { timeoutAfter } from "../../core/support/timeout-after.ts";
import { within } from "../../core/support/with-deadline.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { decodePermitReply } from "../command/reply/limiter/permit.generated.ts";
import { decodePtakeReply } from "../command/reply/limiter/ptake.generated.ts";
import type { LimiterHost, LocalLimiter } from "../permits/limiter-host.ts";
import { limiterKeys, parseLine, requestKeys } from "../permits/limiter-keys.ts";
import { readLimiterStatus } from "../permits/limiter-status.ts";
import type { ExtraTurns } from "./extra-turns.ts";
import type { LimiterSettings } from "./limiter-options.ts";

/** Renewals per lease period, so that one failure does not lose the permit. */
const RENEWALS_PER_LEASE = 3;

/** How long a finished call waits for its release. An unreleased permit expires. */
const RELEASE_WAIT_MS = 1000;

/** A caller that waits for a release asks again after a quarter of the time that it has waited, within these bounds. */
const POLL_MS_MIN = 2;
const POLL_MS_MAX = 100;

/** A caller that waits for a rate limit asks again after at most this long, because a refund may come first. */
const SLEEP_MS_MAX = 1000;

/** What the permits of one limiter share. */
export interface PermitSource {
  readonly settings: LimiterSettings;
  readonly engine: Engine;
  readonly local: LocalLimiter;
  readonly extraTurns: ExtraTurns;
  readonly log: ThrottledLog<"release" | "renewal" | "expired" | "repeats" | "outside-steps" | "conflict">;
  /** Called once when a permit has ended. `hasFreed`: that may let another caller go on. */
  readonly onEnd: (permit: Permit, hasFreed: boolean) => Promise<void>;
}

/** Who asks for a permit, and with what rank. The fields follow the arguments of `PTAKE`. */
export interface PermitRequest {
  readonly host: LimiterHost | undefined;
  /** `new` goes behind the waiting jobs, `offered` was released from a line, and `started` goes first. */
  readonly rank: "new" | "offered" | "started";
  /** Whether it takes the permit that the limiter has reserved for its job. */
  readonly usesOffer: boolean;
  /** How long it may wait in place. */
  readonly waitMs: number;
  /** Whether it waits out a rate limit or pause that lasts longer than that. */
  readonly isPatient: boolean;
  /** While this returns true, `waitMs` does not run out. */
  readonly keepsWaiting?: () => boolean;
  readonly signal: SignalLike | undefined;
  /** Called before each wait in place. Returns whether its worker can spare the slot. */
  readonly takeSlot: () => Promise<boolean>;
  /** Called before each wait in place, with its length. */
  readonly onWait: ((ms: number) => void) | undefined;
}

export class Permit {
  readonly source: PermitSource;
  readonly line: Bytes;
  /** At least 1. A call that costs nothing is sent without the rate limits instead. */
  readonly cost: number;
  readonly id: Bytes;
  /** Its function has called a step, so it does not go on while its job is suspended. */
  wrapsSteps = false;
  readonly #rates: readonly Bytes[];
  readonly #keys: readonly Bytes[];
  /** The server may list this permit as waiting or held. */
  #isListed = false;
  /** When it was granted, on the server's clock. */
  #granted: { readonly serverAt: number; readonly usesOffer: boolean } | undefined;
  #renewal: Timer | undefined;
  #expiry: Timer | undefined;
  #wake: (() => void) | undefined;
  #ending: Promise<void> | undefined;

  constructor(source: PermitSource, line: Bytes, cost: number, id: Bytes) {
    this.source = source;
    this.line = line;
    this.cost = Math.max(1, cost);
    this.#rates = cost === 0 ? [] : source.settings.rates;
    this.#keys = limiterKeys(line);
    this.id = id;
  }

  /** Whether no limit counts it. */
  get isFree(): boolean {
    return this.#rates.length === 0 && this.source.settings.concurrency === 0;
  }

  get hasEnded(): boolean {
    return this.#ending !== undefined;
  }

  /**
   * Resolves to `undefined` when the permit is granted, or to a delay in ms if it is refused. Call {@link Permit.end}
   * afterwards, even if this rejects.
   *
   * @throws the signal's reason; a connection error.
   */
  async acquire(request: PermitRequest): Promise<number | undefined> {
    const { engine, settings } = this.source;
    const { clock } = engine.ports;
    const { host, signal } = request;
    const caller = [this.id, bytesOf(host?.queue ?? ""), bytesOf(host?.lane ?? "")];
    const limits = [this.cost, settings.concurrency, settings.leaseMs].map(String);
    const startedAt = clock.now();
    // A call that no limit counts takes nothing from the jobs that wait, so it may pass them.
    let rank = this.isFree ? "started" : request.rank;
    let isNew = request.rank === "new";
    let reportedUntil = startedAt;
    let endsAt = startedAt + request.waitMs;
    for (let [waitMs, usesOffer] = [request.waitMs, request.usesOffer]; ; usesOffer = false) {
      signal?.throwIfAborted();
      // If the reply is lost, the server may have granted the permit, so `end` must release it.
      this.#isListed = true;
      const wait = [String(waitMs), request.isPatient ? "patient" : "bounded"];
      const args = [...caller, rank, usesOffer ? "1" : "0", ...limits, ...wait, ...this.#rates];
      const { outcome, ms } = decodePtakeReply(await engine.act("PTAKE", requestKeys(this.line), args));
      this.#isListed = outcome === "wait" || (outcome === "granted" && settings.concurrency > 0);
      if (outcome === "later") return ms;
      if (outcome === "granted") {
        this.#granted = { serverAt: ms, usesOffer };
        if (this.#isListed) this.#renewLater();
        return undefined;
      }
      // Callers that wait in place go first. If new jobs could always join them, those in the queues would starve. A
      // caller that may not wait asks once more without a wait, which takes it off the list of waiters.
      if ((isNew && (await this.readWaitingQueues()).length > 0) || !(await request.takeSlot())) {
        waitMs = 0;
        continue;
      }
      [isNew, rank] = [false, "started"];
      const sleepMs = sleepMsOf({ knownMs: ms, waitedMs: clock.now() - startedAt, leftMs: waitMs });
      // After an early wake-up, the rest of the previous sleep has already been reported.
      const wakesAt = clock.now() + sleepMs;
      request.onWait?.(Math.max(0, Math.min(sleepMs, wakesAt - reportedUntil)));
      reportedUntil = Math.max(reportedUntil, wakesAt);
      await this.#sleep(sleepMs, signal);
      if (request.keepsWaiting?.() === true) [waitMs, endsAt] = [request.waitMs, clock.now() + request.waitMs];
      // The clock may have been set back.
      waitMs = Math.max(0, Math.min(waitMs - 1, Math.floor(endsAt - clock.now())));
    }
  }

  /** The names of the queues in which jobs wait for its line. */
  async readWaitingQueues(): Promise<string[]> {
    const { limiter, key } = parseLine(this.line);
    return (await readLimiterStatus(this.source.engine, limiter, key)).queues.map(({ name }) => name);
  }

  /** Makes a waiting permit ask again at once. Returns whether it was waiting. */
  wake(): boolean {
    const wake = this.#wake;
    wake?.();
    return wake !== undefined;
  }

  /**
   * Releases the permit or its place among the waiters. An unused one is also refunded. Only the first call counts, and
   * none rejects.
   */
  end(wasUsed: boolean): Promise<void> {
    this.#ending ??= this.#end(wasUsed);
    return this.#ending;
  }

  /**
   * Ends it one lease after its job stops, which is in `stopsInMs`, in case its function hangs. The first call counts.
   */
  endAfterLease(stopsInMs: number): void {
    const { engine, settings } = this.source;
    if (this.hasEnded) return;
    const ms = stopsInMs + (settings.concurrency > 0 ? settings.leaseMs : 0);
    this.#expiry ??= timeoutAfter(engine.ports.clock, ms, () => void this.end(true), { background: true });
  }

  async #end(wasUsed: boolean): Promise<void> {
    const { engine, log, onEnd } = this.source;
    const { clock } = engine.ports;
    const granted = this.#granted;
    const calls: Promise<unknown>[] = [];
    this.#renewal?.cancel();
    this.#expiry?.cancel();
    if (!wasUsed && granted !== undefined && this.#rates.length > 0) {
      const args = ["0", String(this.cost), String(granted.serverAt), ...this.#rates];
      calls.push(engine.act("PADJUST", this.#keys, args));
    }
    if (this.#isListed) calls.push(engine.act("PERMIT", this.#keys, [this.id, "0", "0"]));
    this.#isListed = false;
    if (calls.length > 0) {
      const released = Promise.all(calls).catch((error: unknown) => {
        if (granted !== undefined) log.warn("release", "could not release a permit, which will expire.", { error });
      });
      if (statusOf(engine, this.#keys[0] ?? "").state === "ready") await within(clock, released, RELEASE_WAIT_MS);
    }
    // A freed permit normally makes the worker check the line at once. Not if this job was released for it and another
    // limiter then refused the job: its lane gets its turn back only when it joins that other line, so a check now
    // would give the permit to the wrong lane. The worker's next regular check finds it.
    await onEnd(this, calls.length > 0 && (wasUsed || granted?.usesOffer !== true));
  }

  async #sleep(ms: number, signal: SignalLike | undefined): Promise<void> {
    const woken = Promise.withResolvers<void>();
    const wake = (): void => {
      this.#wake = undefined;
      woken.resolve();
    };
    this.#wake = wake;
    const timer = this.source.engine.ports.clock.after(ms, wake);
    const stopWatching = onAbort(signal, wake);
    await woken.promise;
    timer.cancel();
    stopWatching();
  }

  #renewLater(): void {
    const { engine, settings } = this.source;
    const ms = Math.floor(settings.leaseMs / RENEWALS_PER_LEASE);
    this.#renewal = engine.ports.clock.after(ms, () => void this.#renew(), { background: true });
  }

  async #renew(): Promise<void> {
    const { engine, settings, log } = this.source;
    try {
      const reply = await engine.act("PERMIT", this.#keys, [this.id, String(settings.leaseMs), "0"]);
      const advice = "Raise lease if your code blocks the event loop.";
      if (!decodePermitReply(reply))
        log.warn("expired", `a permit expired while in use, so the limit may be exceeded. ${advice}`);
    } catch (error) {
      if (engine.state === "closed") return;
      log.warn("renewal", "could not renew a permit.", { error });
    }
    if (this.#isListed) this.#renewLater();
  }
}

/** How long a waiting caller sleeps. `knownMs` is 0 if it waits for a release. */
function sleepMsOf({ knownMs, waitedMs, leftMs }: Record<"knownMs" | "waitedMs" | "leftMs", number>): number {
  if (knownMs > 0) return Math.min(knownMs, SLEEP_MS_MAX);
  return Math.min(leftMs, POLL_MS_MAX, Math.max(POLL_MS_MIN, Math.floor(waitedMs / 4)));
}
