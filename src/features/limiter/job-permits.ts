/**
 * The permits of one run of a handler, across all limiters. They decide the claim that its next call has.
 *
 * Unless `maxWait` is set, a job that has had no permit does not wait in place, where it would hold a worker's slot and
 * escape its queue's order. One that has had a permit does, because a restart would repeat its calls. A step
 * stores its result, so the next step waits like a new job.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import type { CallerRun, LinePlace } from "../permits/limiter-host.ts";
import { limiterDelay, type PermitWait } from "../retry/control-error.ts";
import type { AttemptContext } from "../worker/attempt.ts";
import { type Answer, acquireFor, type Caller, type Request } from "./acquire-for.ts";
import { FanOut } from "./fan-out.ts";
import { onAbort } from "./on-abort.ts";
import type { Permit } from "./permit.ts";
import { RequestOrder, type Turn } from "./request-order.ts";
import { SharedRefusals } from "./shared-refusals.ts";
import { type History, nextLevel, REPEATED_LEVEL, waitOf } from "./wait-policy.ts";

/** How long a job that has no slot to wait in is delayed. */
const ASIDE_MS = 5000;

/** A caller, with the permits of the calls that it runs inside. */
interface NestedCaller extends Caller {
  readonly enclosing: readonly Permit[];
  /** Set for a step's first call: the refusal that each line had when the call began to wait behind other steps. */
  readonly refusalsBefore?: readonly FanOut["refusal"][] | undefined;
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
  readonly refusalsBefore: NestedCaller["refusalsBefore"];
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
  readonly isNested?: boolean;
  readonly mode?: PermitWait["mode"];
}

const byContext = new WeakMap<object, JobPermits>();

export class JobPermits {
  #place: Promise<LinePlace | undefined> | undefined;
  #hasUsedOffer = false;
  /** A refusal gives the offer back. A parallel step keeps its claim, or the job would be resumed for it forever. */
  #hasReturnedOffer = false;
  #opening: Grant | undefined;
  readonly #order = new RequestOrder();
  readonly #scopes = new WeakMap<object, Scope>();
  readonly #context: object;
  /** The granted permits that may not have ended yet. */
  readonly #held = new Set<Permit>();
  readonly #fanOuts = new Map<Bytes, FanOut>();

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
    const { run, signal } = caller;
    const scope = this.#scopeOf(run);
    const { ports } = permits[0].source.engine;
    const askedAt = ports.clock.now();
    const lines = permits.map(({ line }) => line);
    const refusalsBefore =
      outer === undefined
        ? await this.#awaitTurn(permits, caller, scope)
        : outer.refusalsBefore && this.#refusalsOf(lines);
    const refusal = scope.refusals.share(lines, askedAt, ports.clock.now());
    if (refusal === undefined) return await this.#acquire(permits, { ...caller, refusalsBefore }, outer, scope);
    // A caller that retries without a pause must not block the event loop.
    await new Promise<void>((resolve) => ports.later(resolve));
    signal?.throwIfAborted();
    throw refusal;
  }

  /** Waits for the earlier requests of the run, and returns {@link NestedCaller.refusalsBefore}. */
  async #awaitTurn(
    permits: readonly Permit[],
    { run, signal, turn, enclosing }: NestedCaller,
    scope: Scope,
  ): Promise<NestedCaller["refusalsBefore"]> {
    if (run === undefined) return undefined;
    await scope.order.enter(turn);
    if (scope.order.hasHadPermit) return undefined;
    const isFanOut = run.kind === "step" && enclosing.length === 0;
    const refusals = isFanOut ? this.#refusalsOf([...permits.map(({ line }) => line), run.refusedLine]) : undefined;
    const queued = isFanOut
      ? permits.filter(sharesWait).flatMap((permit) => this.#fanOutOf(permit).enter(turn) ?? [])
      : [];
    const ahead = Promise.all(queued).then(() => (signal?.aborted === true ? undefined : this.#order.enter(turn)));
    await run.excuseWhile(
      new Promise((resolve) => {
        void ahead.then(onAbort(signal, resolve)).then(resolve);
      }),
    );
    signal?.throwIfAborted();
    scope.hasGivenUp ||= queued.length > 0 && run.hasFailed();
    return refusals;
  }

  #fanOutOf({ line, source }: Permit): FanOut {
    const fanOut = this.#fanOuts.get(line) ?? new FanOut(source.engine.ports.clock);
    this.#fanOuts.set(line, fanOut);
    return fanOut;
  }

  #refusalsOf(lines: readonly (Bytes | undefined)[]): FanOut["refusal"][] {
    return lines.map((line) => (line === undefined ? undefined : this.#fanOuts.get(line)?.refusal));
  }

  /**
   * Returns the refusal of a step that this one has waited behind, before it takes permits that it could not use. A
   * nested limiter is known only from the step's previous refusal.
   */
  #refusalAhead(permits: readonly Permit[], { run, refusalsBefore }: NestedCaller): FanOut["refusal"] {
    if (refusalsBefore === undefined) return undefined;
    const lines = permits.filter(sharesWait).map(({ line }) => line);
    const nested = lines.length === permits.length ? run?.refusedLine : undefined;
    return this.#refusalsOf([nested, ...lines]).find(
      (refusal) => refusal !== undefined && sharesWait(refusal.permit) && !refusalsBefore.includes(refusal),
    );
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
    const shared = outer === undefined ? this.#refusalAhead(permits, caller) : undefined;
    const history = await (outer === undefined
      ? this.#historyOf(shared === undefined ? permits : [], caller, scope, place)
      : this.#nestedHistoryOf(permits, caller, outer.history));
    // This job may wait for long. Without a slot to do that in, it would only repeat its calls once more.
    if (
      level >= REPEATED_LEVEL &&
      !this.#order.hasHadPermit &&
      (await run?.host.takeWaitingSlot("optional")) === false
    ) {
      throw this.#refuse(run, scope, { permit: permits[0], place, ms: ASIDE_MS, level, mustWait: true, mode: "aside" });
    }
    if (shared !== undefined)
      throw this.#refuse(run, scope, {
        ...shared,
        place,
        level: nextLevel(history, level),
        mustWait: true,
        isNested: shared.permit.line === run?.refusedLine,
      });
    for (const permit of permits) {
      const { line, source } = permit;
      const hasOffer = this.#unusedOffer(place) === line;
      const usesOffer = hasOffer && !this.#hasReturnedOffer;
      this.#hasUsedOffer ||= hasOffer;
      const claim = hasOffer && history.rank === "new" ? "offered" : history.rank;
      const wait = waitOf(permit, claim, history, level);
      // An offer also lets a job pass the lines of its other limiters, but not the more urgent jobs in them.
      const yields = claim === "offered" && !hasOffer && (await run?.host.isOutranked(line)) === true;
      const { ms, lacksSlot } = await this.#ask(caller, scope, permit, {
        isFirst: outer === undefined && permit === permits[0],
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
      throw this.#refuse(run, scope, {
        permit,
        place,
        ms,
        level: nextLevel(history, level),
        mustWait,
        isNested: outer !== undefined,
      });
    }
    this.#noteGrant(permits, caller, scope);
    return { permits, history, turn, refusalsBefore: caller.refusalsBefore };
  }

  async #ask(caller: NestedCaller, scope: Scope, permit: Permit, request: Request): Promise<Answer> {
    const { run, refusalsBefore } = caller;
    if (refusalsBefore === undefined) return await acquireFor(caller, scope, permit, request);
    const fanOut = this.#fanOutOf(permit);
    const { refusal } = fanOut;
    const { rank, usesOffer } = request;
    const shares = sharesWait(permit) && !usesOffer;
    if (refusal !== undefined && !refusalsBefore.includes(refusal)) {
      const wouldGetSame = refusal.isInstant && refusal.rank === rank && refusal.permit.cost <= permit.cost;
      if (wouldGetSame && !usesOffer && !permit.isFree) return { ...refusal, lacksSlot: false };
    }
    // The running call keeps the job in its slot anyway, and a refusal would only start every waiting step again.
    const keepsWaiting = () =>
      shares && request.isFirst && run?.isHandingOver() === false && this.#holdsPermit(permit.line);
    const waitMs = shares && run?.isHandingOver() === true ? 0 : request.waitMs;
    const answer = await acquireFor(caller, scope, permit, { ...request, waitMs, keepsWaiting });
    if (answer.ms !== undefined)
      return {
        ...answer,
        ms: fanOut.noteRefusal({ ms: answer.ms, isInstant: answer.isInstant, rank, permit }),
      };
    fanOut.noteGrant(permit, rank);
    return answer;
  }

  async #historyOf(
    permits: readonly Permit[],
    { run, refusalsBefore }: NestedCaller,
    scope: Scope,
    place: LinePlace | undefined,
  ): Promise<History> {
    const repeats = scope.order.hasHadPermit;
    const isFirst = !this.#order.hasHadPermit;
    // A call outside the steps is made again by every replay.
    const replaysCall = this.#scopes.get(this.#context)?.order.hasHadPermit === true;
    if (replaysCall && run?.kind === "step") warnOfCallOutsideSteps(permits, run);
    const isUnderWay = run?.kind === "step" ? repeats || replaysCall : run?.kind === "clean-up" || !isFirst;
    // The place in the line is good for one permit.
    const staysStarted = run === undefined || isUnderWay || (isFirst && (place?.level ?? 0) > 0);
    const isBareCleanUp = run?.kind === "clean-up" && run.scope === this.#context;
    const slotNeed = repeats || replaysCall || isBareCleanUp ? "required" : "optional";
    const isHolding = this.#holdsPermit();
    if (staysStarted || (refusalsBefore === undefined ? isHolding : await this.#goesAhead(permits, run, isHolding)))
      return { rank: "started", staysStarted, repeats, slotNeed };
    return { rank: isFirst && place?.isOffered === true ? "offered" : "new", staysStarted, repeats, slotNeed };
  }

  /** A nested call has the claim of the outer one, except that steps take turns at each limiter. */
  async #nestedHistoryOf(
    permits: readonly Permit[],
    { run, refusalsBefore }: NestedCaller,
    outer: History,
  ): Promise<History> {
    if (run === undefined || refusalsBefore === undefined || outer.staysStarted) return outer;
    const isAhead = outer.rank === "started";
    if (await this.#goesAhead(permits, run, isAhead)) return { ...outer, rank: "started" };
    return isAhead ? { ...outer, rank: "new" } : outer;
  }

  /** On a closing worker no step waits in place, so that the running calls can end in time. */
  async #goesAhead(
    permits: readonly Permit[],
    { host, isHandingOver }: CallerRun,
    isHolding: boolean,
  ): Promise<boolean> {
    if (isHandingOver()) return false;
    const answers = permits.map((permit) => this.#fanOutOf(permit).goesAhead(permit, host, isHolding));
    const ahead = await Promise.all(answers);
    return ahead.includes(true) && !permits.some((permit) => this.#fanOutOf(permit).isYielding);
  }

  #holdsPermit(line?: Bytes): boolean {
    for (const permit of this.#held) {
      if (permit.hasEnded) this.#held.delete(permit);
      else if (line === undefined || permit.line === line) return true;
    }
    return false;
  }

  /** Returns the error that makes the caller wait. */
  #refuse(run: CallerRun | undefined, { refusals }: Scope, refusal: Refusal): Error {
    const { permit, place, ms, level, mustWait, mode = this.#order.hasHadPermit ? "served" : undefined } = refusal;
    const { line, cost, source } = permit;
    const unusedOffer = this.#hasReturnedOffer ? undefined : this.#unusedOffer(place);
    const refused = { limiter: source.settings.name, line, cost, level, mode, unusedOffer, isNested: refusal.isNested };
    this.#hasReturnedOffer = true;
    const error = limiterDelay(ms, refused);
    if (!refusals.mustWait) run?.host.noteRefusal(refused.limiter, mustWait ? { ms, permit: refused } : undefined);
    if (mustWait) refusals.add({ line, error, at: source.engine.ports.clock.now() }, this.#canEnforceWait(run));
    return error;
  }

  #noteGrant(permits: readonly Permit[], { run, turn }: NestedCaller, scope: Scope): void {
    for (const permit of permits) this.#held.add(permit);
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

/** Under `maxWait`, each call has its own wait, and a refusal can make its caller skip the call. */
function sharesWait({ source, isFree }: Permit): boolean {
  return !source.settings.hasMaxWait && !isFree;
}

function warnOfCallOutsideSteps(permits: readonly Permit[], { host }: CallerRun): void {
  const problem = `job ${host.jobId} called a limiter outside its steps, so its steps go ahead of all waiting jobs`;
  for (const { source } of permits) source.log.warn("outside-steps", `${problem}. Put that call in a step.run.`);
}

/** Checked only after the wait, because an outer call that does not await the inner one may end in time. */
function assertNotSelfBlocked({ line, source }: Permit, enclosing: readonly Permit[]): void {
  const { name, concurrency } = source.settings;
  if (concurrency === 0 || enclosing.filter((held) => held.line === line && !held.hasEnded).length < concurrency)
    return;
  const problem = `The limiter ${quote(name)} is called inside its own calls, which hold all its permits`;
  throw new EchoMQError("invalid_option", `${problem}. Move the inner call out, or raise concurrency.`);
}
