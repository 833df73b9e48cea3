/**
 * The permits of one run of a handler, across all limiters. They decide the claim that its next call has.
 *
 * Unless `maxWait` is set, a job that has had no permit does not wait in place, where it would hold a worker's slot and
 * escape its queue's order. One that has had a permit does, because a restart would repeat its calls. A step
 * stores its result, so the next step waits like a new job.
 */

import type { SignalLike } from "../../core/support/signal.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import type { CallerRun, LinePlace } from "../permits/limiter-host.ts";
import { limiterDelay, type PermitWait } from "../retry/control-error.ts";
import type { AttemptContext } from "../worker/attempt.ts";
import type { Permit, PermitRequest } from "./permit.ts";
import { RequestOrder, type Turn } from "./request-order.ts";
import { SharedRefusals } from "./shared-refusals.ts";
import { type History, nextLevel, REPEATED_LEVEL, waitOf } from "./wait-policy.ts";

/** How long a job that has no slot to wait in is delayed. */
const ASIDE_MS = 5000;

/**
 * After this many permits, a run's parallel steps stop passing the jobs that wait. Fewer would be fairer, but each turn
 * costs a replay.
 */
const PERMITS_PER_TURN = 32;

/** The code that calls a limiter. `run` is `undefined` if it is not a handler. */
export interface Caller {
  readonly run: CallerRun | undefined;
  readonly signal: SignalLike | undefined;
}

/** A caller, with the permits of the calls that it runs inside. */
interface NestedCaller extends Caller {
  readonly enclosing: readonly Permit[];
  /** Whether a parallel step was refused while this call waited for its turn to ask. */
  readonly followsRefusal?: boolean;
  readonly turn: Turn;
}

/** The calls of the code that runs again after a refusal. */
interface Scope {
  readonly order: RequestOrder;
  readonly refusals: SharedRefusals;
  /** Set once a call was given up because that code has failed. The calls queued behind it are given up too. */
  hasGivenUp?: boolean;
}

/** Permits whose action has just been called. A limiter that it calls at once is part of the same request. */
export interface Grant {
  readonly permits: readonly Permit[];
  readonly history: History;
  readonly turn: Turn;
  /** Set if that inner call threw before its own action began. */
  innerFailure?: { readonly error: unknown };
}

/** A call that gets no permit in this run. */
interface Refusal {
  readonly permit: Permit;
  readonly place: LinePlace | undefined;
  readonly ms: number;
  readonly level: number;
  /** Whether its caller waits even if it swallows the error. */
  readonly mustWait: boolean;
  readonly mode: PermitWait["mode"];
}

type Request = Omit<PermitRequest, "host" | "signal" | "onWait" | "takeSlot"> & Pick<History, "slotNeed">;

/** `ms` is the delay of a refusal. */
interface Answer {
  readonly ms: number | undefined;
  readonly lacksSlot: boolean;
  readonly hasWaited: boolean;
}

const byContext = new WeakMap<object, JobPermits>();

export class JobPermits {
  #place: Promise<LinePlace | undefined> | undefined;
  #hasUsedOffer = false;
  #opening: Grant | undefined;
  readonly #order = new RequestOrder();
  readonly #scopes = new WeakMap<object, Scope>();
  readonly #context: object;
  /** The granted permits that may not have ended yet. */
  readonly #held = new Set<Permit>();
  #grantCount = 0;
  /** The latest refusal that a step got without waiting. The steps that were queued behind it need not ask. */
  #stepRefusal: { readonly line: Bytes; readonly ms: number } | undefined;

  private constructor(context: object) {
    this.#context = context;
  }

  static of(context: object): JobPermits {
    const permits = byContext.get(context) ?? new JobPermits(context);
    byContext.set(context, permits);
    return permits;
  }

  /** Returns the grant whose action is calling for these other permits before its first `await`, if any. */
  takeOuter(permits: readonly Permit[]): Grant | undefined {
    const outer = this.#opening;
    this.#opening = undefined;
    if (!outer?.permits.some((held) => permits.some(({ line }) => line === held.line))) return outer;
    outer.turn.end();
    return undefined;
  }

  open<Result>(grant: Grant, action: () => Result): Result {
    this.#opening = grant;
    try {
      return action();
    } finally {
      // Otherwise an inner call has taken over the turn.
      if (this.#opening === grant) grant.turn.end();
      this.#opening = undefined;
    }
  }

  /**
   * Takes permits in order.
   *
   * @throws DelayedError if one is refused; EchoMQError `invalid_option`; the signal's reason; a connection error.
   */
  async acquire(
    permits: readonly [Permit, ...Permit[]],
    caller: NestedCaller,
    outer: Grant | undefined,
  ): Promise<Grant> {
    const { run, signal, turn } = caller;
    const scope = this.#scopeOf(run);
    const { ports } = permits[0].source.engine;
    const askedAt = ports.clock.now();
    const refusalBefore = this.#stepRefusal;
    if (run !== undefined && outer === undefined) await Promise.all([this.#order.enter(turn), scope.order.enter(turn)]);
    const lines = permits.map(({ line }) => line);
    const refusal = scope.refusals.share(lines, askedAt, ports.clock.now());
    if (refusal === undefined)
      return await this.#acquire(
        permits,
        { ...caller, followsRefusal: this.#stepRefusal !== refusalBefore },
        outer,
        scope,
      );
    // A caller that retries without a pause must not block the event loop.
    await new Promise<void>((resolve) => ports.later(resolve));
    signal?.throwIfAborted();
    throw refusal;
  }

  /** Outside a handler, each call stands alone. */
  #scopeOf(run: CallerRun | undefined): Scope {
    const scope = (run && this.#scopes.get(run.scope)) ?? { order: new RequestOrder(), refusals: new SharedRefusals() };
    if (run !== undefined) this.#scopes.set(run.scope, scope);
    return scope;
  }

  async #acquire(
    permits: readonly [Permit, ...Permit[]],
    caller: NestedCaller,
    outer: Grant | undefined,
    scope: Scope,
  ): Promise<Grant> {
    const { run, turn } = caller;
    for (const { source } of permits) run?.host.introduce(source.settings, source.local);
    this.#place ??= run?.host.readPlace().catch(() => undefined);
    const place = await this.#place;
    const level = place?.level ?? 0;
    const history = outer?.history ?? this.#historyOf(permits, caller, scope, place);
    // This job may wait for long. Without a slot to do that in, it would only repeat its calls once more.
    if (
      level >= REPEATED_LEVEL &&
      !this.#order.hasHadPermit &&
      (await run?.host.takeWaitingSlot("optional")) === false
    ) {
      throw this.#refuse(run, scope, { permit: permits[0], place, ms: ASIDE_MS, level, mustWait: true, mode: "aside" });
    }
    for (const permit of permits) {
      const { line, source } = permit;
      const usesOffer = this.#unusedOffer(place) === line;
      this.#hasUsedOffer ||= usesOffer;
      const claim = usesOffer && history.rank === "new" ? "offered" : history.rank;
      const wait = waitOf(permit, claim, history, level);
      // An offer also lets a job pass the lines of its other limiters, but not the more urgent jobs in them.
      const yields = claim === "offered" && !usesOffer && (await run?.host.isOutranked(line)) === true;
      const { ms, lacksSlot } = await this.#ask(caller, scope, permit, {
        ...wait,
        rank: yields ? "new" : claim,
        usesOffer,
        slotNeed: history.slotNeed,
      });
      if (ms === undefined) continue;
      assertNotSelfBlocked(permit, caller.enclosing);
      if (history.repeats) {
        const advice = "Put each call in its own step.run, or raise maxWait.";
        source.log.warn("repeats", `job ${run?.host.jobId} got no permit in time and will repeat its calls. ${advice}`);
      }
      // These calls wait in place briefly or not at all, so a caller that swallows errors would lose most of them.
      const mustWait = source.settings.hasMaxWait
        ? lacksSlot || wait.waitMs < source.settings.waitMs
        : !history.repeats;
      const mode = this.#order.hasHadPermit ? "served" : undefined;
      throw this.#refuse(run, scope, { permit, place, ms, level: nextLevel(history, level), mustWait, mode });
    }
    this.#noteGrant(permits, caller, scope);
    return { permits, history, turn };
  }

  /** Without sharing, a thousand parallel steps would all ask whenever their job resumes for a few permits. */
  async #ask(caller: NestedCaller, scope: Scope, permit: Permit, request: Request): Promise<Answer> {
    const { line, source } = permit;
    // Under `maxWait`, a refusal can make its caller skip the call.
    const shares =
      caller.run?.kind === "step" &&
      request.slotNeed === "optional" &&
      !request.usesOffer &&
      !source.settings.hasMaxWait;
    const last = shares && caller.followsRefusal === true ? this.#stepRefusal : undefined;
    if (last?.line === line && !permit.isFree) return { ms: last.ms, lacksSlot: false, hasWaited: false };
    const answer = await acquireFor(caller, scope, permit, request);
    if (shares && answer.ms !== undefined && !answer.hasWaited) this.#stepRefusal = { line, ms: answer.ms };
    return answer;
  }

  #historyOf(
    permits: readonly Permit[],
    { run, enclosing }: NestedCaller,
    scope: Scope,
    place: LinePlace | undefined,
  ): History {
    const repeats = scope.order.hasHadPermit;
    const isFirst = !this.#order.hasHadPermit;
    // A call outside the steps is made again by every replay.
    const replaysCall = this.#scopes.get(this.#context)?.order.hasHadPermit === true;
    const isUnderWay = run?.kind === "step" ? repeats || replaysCall : run?.kind === "clean-up" || !isFirst;
    // The place in the line is good for one permit.
    const staysStarted = run === undefined || isUnderWay || (isFirst && (place?.level ?? 0) > 0);
    const isBareCleanUp = run?.kind === "clean-up" && run.scope === this.#context;
    const slotNeed = repeats || replaysCall || isBareCleanUp ? "required" : "optional";
    if (!staysStarted && enclosing.length === 0 && this.#hasHadTurn(permits))
      return { rank: "new", staysStarted, repeats, slotNeed, yieldsTurn: true };
    if (this.#holdsPermit() || staysStarted) return { rank: "started", staysStarted, repeats, slotNeed };
    return { rank: isFirst && place?.isOffered === true ? "offered" : "new", staysStarted, repeats, slotNeed };
  }

  /** Holding another limiter's permit keeps a run first, because that one stays taken while it waits. */
  #hasHadTurn(permits: readonly Permit[]): boolean {
    if (this.#grantCount < PERMITS_PER_TURN || !this.#holdsPermit()) return false;
    return [...this.#held].every((held) => permits.some(({ line }) => line === held.line));
  }

  #holdsPermit(): boolean {
    for (const permit of this.#held) if (permit.hasEnded) this.#held.delete(permit);
    return this.#held.size > 0;
  }

  /** Returns the error that makes the caller wait. */
  #refuse(run: CallerRun | undefined, { refusals }: Scope, refusal: Refusal): Error {
    const { permit, place, ms, level, mustWait, mode } = refusal;
    const { line, cost, source } = permit;
    const refused = { limiter: source.settings.name, line, cost, level, mode, unusedOffer: this.#unusedOffer(place) };
    this.#hasUsedOffer = true;
    const error = limiterDelay(ms, refused);
    if (!refusals.mustWait) run?.host.noteRefusal(refused.limiter, mustWait ? { ms, permit: refused } : undefined);
    if (mustWait) refusals.add({ line, error, at: source.engine.ports.clock.now() }, this.#canEnforceWait(run));
    return error;
  }

  #noteGrant(permits: readonly Permit[], { run, turn }: NestedCaller, scope: Scope): void {
    for (const permit of permits) this.#held.add(permit);
    this.#grantCount += 1;
    this.#order.noteGrant(turn);
    scope.order.noteGrant(turn);
    for (const { line, source } of permits) {
      if (scope.refusals.noteGrant(line)) run?.host.noteRefusal(source.settings.name);
    }
  }

  /** A worker lets a batch, and the code between a workflow's steps, go on after it has swallowed a refusal. */
  #canEnforceWait(run: CallerRun | undefined): boolean {
    if (run === undefined || "of" in this.#context) return false;
    return (run.scope as Partial<AttemptContext>).stepsIfAny?.()?.hasSteps !== true;
  }

  #unusedOffer(place: LinePlace | undefined): Bytes | undefined {
    return place?.isOffered === true && !this.#hasUsedOffer ? place.line : undefined;
  }
}

/** Asks for one permit. A call that has to wait is given up if its handler or step fails meanwhile. */
async function acquireFor({ run, signal }: Caller, scope: Scope, permit: Permit, request: Request): Promise<Answer> {
  let hasWaited = false;
  const assertWanted = (): void => {
    scope.hasGivenUp ||= hasWaited && run?.hasFailed() === true;
    if (scope.hasGivenUp)
      throw new EchoMQError("cancelled", "The call was not made, because its handler or step failed while it waited");
  };
  const onWait = (ms: number): void => {
    hasWaited = true;
    assertWanted();
    run?.excuse(ms);
  };
  let hasSlot: boolean | undefined;
  const takeSlot = async (): Promise<boolean> => {
    // Asks anew, because a job that cannot leave may have taken the last slot meanwhile.
    if (hasSlot === true) run?.host.returnWaitingSlot();
    hasSlot = await run?.host.takeWaitingSlot(request.slotNeed);
    return hasSlot !== false;
  };
  try {
    const ms = await permit.acquire({ ...request, host: run?.host, signal, onWait, takeSlot });
    assertWanted();
    return { ms, lacksSlot: hasSlot === false, hasWaited };
  } finally {
    if (hasSlot === true) run?.host.returnWaitingSlot();
  }
}

/** Checked only after the wait, because an outer call that does not await the inner one may end in time. */
function assertNotSelfBlocked({ line, source }: Permit, enclosing: readonly Permit[]): void {
  const { name, concurrency } = source.settings;
  if (concurrency === 0 || enclosing.filter((held) => held.line === line && !held.hasEnded).length < concurrency)
    return;
  const problem = `The limiter ${quote(name)} is called inside its own calls, which hold all its permits`;
  throw new EchoMQError("invalid_option", `${problem}. Move the inner call out, or raise concurrency.`);
}
