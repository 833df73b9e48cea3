/** Runs the service calls of one trial with their faults, and records those that reach a fake. */

import { invalidOption } from "../../../core/support/option-check.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { printable } from "../../../protocol/printable.ts";
import { realNow } from "../host-ports.ts";
import type { Frame } from "./activity.ts";
import { isCalledByBullMQ, NO_BULLMQ } from "./bullmq-caller.ts";
import { type CallText, callText, queryOf, subjectOf } from "./call-text.ts";
import type { Injector, TrialParts, Visit } from "./injector.ts";
import { isBeginOrRollback, PoolConnections } from "./pool-connections.ts";
import {
  delayedBuilder,
  failedBuilder,
  type Query,
  type ResultKind,
  resultKindOf,
  wrapBuilder,
} from "./query-builder.ts";
import { never } from "./worker-process.ts";
import { hasTag, type WrappedCall, wrapService } from "./wrap-service.ts";

/** Crashed functions that keep retrying a call by themselves are left hanging after this many. */
const DEAD_CALLS_MAX = 1000;

/** A function whose calls have failed for longer than `patience` is left hanging after this many. */
const SLOW_RETRIES_MAX = 10;

/** A call that has reached its fake. */
export interface ServiceCall extends Visit {
  /** The call with its arguments, as the story shows it. */
  readonly text: string;
  outcome?: "value" | "nothing";
}

/** A call before it reaches its fake. */
interface Request extends WrappedCall {
  readonly service: string;
  /** The method's key in `resultKinds`. */
  readonly key: string;
  /** The calls that have built its query, if it belongs to a builder. */
  readonly chain: CallText | undefined;
}

export class ServiceCalls {
  readonly calls: ServiceCall[] = [];
  readonly wrappers: Set<unknown> = new Set();
  readonly connections: PoolConnections = new PoolConnections();
  /** What each method returns, and so how it must fail. All trials of a check share it. */
  readonly resultKinds: Map<string, ResultKind>;
  /** For each method that returns a builder, the builder's methods that send it. All trials share this too. */
  readonly #sendingMethods: Map<string, Set<PropertyKey>>;
  /** The synchronous methods that only begin a query, such as Kysely's `insertInto`. All trials share this too. */
  readonly #queryStarts: Set<string>;
  /** The synchronous calls that have led to each result, which may be a builder that has no `then`. */
  readonly #chains = new WeakMap<object, CallText>();
  readonly #failures = new Map<Frame, { readonly count: number; readonly since: number }>();
  readonly #parts: TrialParts;
  readonly #injector: Injector;
  #deadCalls = 0;

  constructor(parts: TrialParts, injector: Injector, baseline: ServiceCalls | undefined) {
    this.#parts = parts;
    this.#injector = injector;
    this.resultKinds = baseline?.resultKinds ?? new Map<string, ResultKind>();
    this.#sendingMethods = baseline === undefined ? new Map<string, Set<PropertyKey>>() : baseline.#sendingMethods;
    this.#queryStarts = baseline === undefined ? new Set<string>() : baseline.#queryStarts;
  }

  wrap<Fake extends object>(name: string, fake: Fake): Fake {
    if (typeof name !== "string" || name === "") throw invalidOption("The name of a service", "a string", name);
    if (Object(fake) !== fake || hasTag(fake, "Promise"))
      throw invalidOption("A service", "an object or a function", fake);
    const wrapper = wrapService(fake, { path: name, results: new WeakMap(), onCall: (call) => this.#call(name, call) });
    this.wrappers.add(wrapper);
    return wrapper;
  }

  #call(service: string, call: WrappedCall): unknown {
    const frame = this.#parts.activity.caller;
    if (this.connections.isRelease(call)) return this.connections.release(call);
    if (isBeginOrRollback(call)) {
      // As a tagged template, it counts as a visit, so that the `#2` in a user's `skip` goes on naming the same query.
      if (frame !== undefined && Array.isArray(call.args[0])) this.#visit(frame, call);
      return call.invoke();
    }
    // A result that is a function, such as a transaction of Knex, has the path of the call that returned it.
    const key = call.isOnResult ? `${call.path} of a result` : call.path;
    const chain = call.isOnResult && call.self !== undefined ? this.#chains.get(call.self) : undefined;
    const request = { ...call, service, key, chain };
    if (frame === undefined) return this.#callFromScenario(request);
    if (!call.isOnResult || this.#expectedKind(request) !== "value") return this.#callWithFaults(frame, request);
    // A result's synchronous methods, such as `row.toJSON()`, do no I/O. Only calling a method shows which kind it is.
    const result = call.invoke();
    if (resultKindOf(result) === "value") return this.#wrapLink(request, result);
    this.resultKinds.set(key, resultKindOf(result));
    return this.#callWithFaults(frame, { ...request, invoke: () => result });
  }

  #visit(frame: Frame, { path }: WrappedCall): Visit {
    return this.#injector.visit(frame, { place: `${frame.place}/${path}`, label: path });
  }

  #expectedKind({ key, method }: Request): ResultKind {
    return this.resultKinds.get(key) ?? (hasTag(method, "AsyncFunction") ? "promise" : "value");
  }

  /** The scenario may open a collection or a channel, or begin a query, and give it to its handlers. */
  #callFromScenario(request: Request): unknown {
    if (this.#parts.plan.length === 0 && isCalledByBullMQ())
      this.#parts.fail(new EchoMQError("uncheckable", NO_BULLMQ));
    const result = request.invoke();
    const kind = resultKindOf(result);
    if (kind === "builder") return wrapBuilder(result as object, this.#queryOf(request), textOf(request));
    return kind === "value" ? this.#wrapLink(request, result) : Promise.resolve(result).then(request.wrapResult);
  }

  #callWithFaults(frame: Frame, request: Request, text = textOf(request)): unknown {
    if (frame.host.isDead && ++this.#deadCalls > DEAD_CALLS_MAX) return never();
    const injector = this.#injector;
    const { path, args, chain } = request;
    const kind = this.#expectedKind(request);
    this.resultKinds.set(request.key, kind);
    const visit = this.#visit(frame, request);
    const canFail = kind !== "value" || !this.#queryStarts.has(path);
    Object.assign(visit.point, { canFail, subject: subjectOf(args[0]) }, chain && queryOf(chain));
    if (chain !== undefined) this.#noteQueryStart(kind === "builder" || typeof args[0] === "function" ? text : chain);
    frame.callCount += 1;
    try {
      injector.assertAlive(frame);
      if (canFail) injector.beforeEffect(visit, request.service);
    } catch (error) {
      if (this.#stopsEndlessRetries(visit)) return never();
      if (kind === "value") throw error;
      // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- it passes on whatever was thrown
      const rejected = this.#follow(frame, Promise.reject(error));
      return kind === "builder" ? failedBuilder(rejected) : rejected;
    }
    if (injector.strikes("http-503", visit, `${path} returns status 503, without any effect`)) {
      frame.isHit = true;
      const response = new Response("Service Unavailable", { status: 503 });
      return kind === "value" ? response : Promise.resolve(response);
    }
    const delay = injector.slow(visit);
    let result: unknown;
    const invoke = () => (result ??= this.#invoke(visit, request, { text, delay }));
    if (delay === undefined) return invoke();
    if (kind !== "builder") return this.#follow(frame, delay.then(invoke));
    const ready = delay.then(() => void invoke());
    return delayedBuilder(this.#follow(frame, ready), invoke as () => object);
  }

  /**
   * A client throws no network error while a query is being built, and a `catch` on the query would miss one. A single
   * call before the asynchronous one, as in `upload(file).promise()`, may have an effect, so its chain has no `start`.
   * But if the asynchronous call takes a callback, as in `transaction().execute(work)`, the effect is in that callback.
   */
  #noteQueryStart({ start }: CallText): void {
    if (start === undefined || this.resultKinds.get(start) !== "value" || this.#queryStarts.has(start)) return;
    this.#queryStarts.add(start);
    for (const { label, point } of this.calls) if (label === start) point.canFail = false;
  }

  #invoke(
    visit: Visit,
    request: Request,
    { text, delay }: { text: CallText; delay?: Promise<void> | undefined },
  ): unknown {
    const { frame, point } = visit;
    this.#injector.assertAlive(frame);
    const call = this.#record(visit, text);
    const result = request.invoke();
    const kind = resultKindOf(result);
    this.resultKinds.set(request.key, kind);
    if (kind === "promise") return this.#follow(frame, this.#await(call, request, result));
    if (kind === "value") {
      point.chances.delete("slow");
      return this.#wrapLink(request, this.#reply(call, result), text);
    }
    // A builder is recorded anew if it is sent, and then with its whole chain.
    call.forget();
    return wrapBuilder(result as object, this.#firstQueryOf(visit, request, delay), text);
  }

  #record(visit: Visit, { shown }: CallText): ServiceCall & { forget(): void } {
    const removeLine = this.#parts.story.add(`  ${shown}`);
    const forget = () => {
      removeLine();
      this.calls.splice(this.calls.lastIndexOf(call), 1);
    };
    const call = { ...visit, text: shown, forget };
    this.calls.push(call);
    return call;
  }

  /** The first query that a function sends from its own builder belongs to the call that has created the builder. */
  #firstQueryOf(visit: Visit, request: Request, delay: Promise<void> | undefined): Query {
    const { frame, point } = visit;
    const later = this.#queryOf(request);
    let isSent = false;
    // A builder that becomes part of another query fails with that query.
    const onTaken = () => {
      point.canFail = isSent;
    };
    const send: Query["send"] = (start, text) => {
      if (isSent || (this.#parts.activity.caller ?? frame) !== frame) {
        onTaken();
        return later.send(start, text);
      }
      isSent = true;
      Object.assign(point, { canFail: true }, queryOf(text));
      const run = async () => {
        this.#injector.assertAlive(frame);
        return await this.#await(this.#record(visit, text), request, start());
      };
      return this.#follow(frame, delay === undefined ? run() : delay.then(run));
    };
    return { ...later, send, onTaken };
  }

  /** Each query that a handler sends from this builder is a call of its own. */
  #queryOf(request: Request): Query {
    const sendingMethods = this.#sendingMethods.getOrInsertComputed(request.key, () => new Set());
    const send: Query["send"] = (start, chain) => {
      const frame = this.#parts.activity.caller;
      const invoke = async () => await start();
      if (frame === undefined) return invoke().then(request.wrapResult);
      const sending = { ...request, key: `${request.key} sent`, invoke, chain };
      this.resultKinds.set(sending.key, "promise");
      return this.#callWithFaults(frame, sending, chain) as Promise<unknown>;
    };
    return { sendingMethods, send, onTaken() {}, wrapResult: (value, text) => this.#wrapLink(request, value, text) };
  }

  /** Wraps the result of a synchronous call, and remembers the calls that have led to it. */
  #wrapLink(request: Request, result: unknown, text?: CallText): unknown {
    const wrapper = request.wrapResult(result);
    if (wrapper !== result) this.#chains.set(result as object, text ?? textOf(request));
    return wrapper;
  }

  #await(call: ServiceCall, { wrapResult }: Request, promise: unknown): Promise<unknown> {
    return Promise.resolve(promise).then((value) => wrapResult(this.#reply(call, value)));
  }

  #reply(call: ServiceCall, value: unknown): unknown {
    call.outcome = value === undefined ? "nothing" : "value";
    call.point.hasResponse = hasTag(value, "Response");
    this.connections.note(value, call.frame);
    try {
      this.#injector.afterEffect(call);
      return value;
    } catch (error) {
      // If this is a connection, the caller never gets it, and a real pool would not lose it.
      this.connections.abandon(value).catch(this.#parts.fail);
      throw error;
    }
  }

  /** Time stands still while a function runs, so a loop that waits for a deadline or a recovery would never end. */
  #stopsEndlessRetries({ frame, label }: Visit): boolean {
    const { count, since } = this.#failures.get(frame) ?? { count: 0, since: realNow() };
    this.#failures.set(frame, { count: count + 1, since });
    if (count < SLOW_RETRIES_MAX || realNow() - since < this.#parts.patienceMs) return false;
    const message =
      `${frame.label} keeps retrying ${label} during an outage, and time stands still while it runs. ` +
      'Leave retries to the queue, or pass { skip: ["outage"] }. If the loop does end, raise the option patience.';
    if (!frame.host.isDead) this.#parts.fail(new EchoMQError("uncheckable", printable(message)));
    return true;
  }

  /** Also marks the promise as handled: a call that is not awaited must fail an assertion, and not the test runner. */
  #follow(frame: Frame, promise: Promise<unknown>): Promise<unknown> {
    const end = () => {
      frame.pendingCalls -= 1;
      this.#parts.activity.noteChange();
    };
    frame.pendingCalls += 1;
    promise.then(end, end);
    return promise;
  }
}

function textOf({ path, args, chain }: Request): CallText {
  return callText(chain === undefined ? path : path.slice(path.lastIndexOf(".") + 1), args, chain);
}
