/** Runs the service calls of one trial with their faults, and records those that reach a fake. */

import { invalidOption } from "../../../core/support/option-check.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { printable } from "../../../protocol/printable.ts";
import { realNow } from "../host-clock.ts";
import type { Frame } from "./activity.ts";
import { withoutIds } from "./fault-plan.ts";
import type { Injector, TrialParts, Visit } from "./injector.ts";
import { isBeginOrRollback, PoolConnections } from "./pool-connections.ts";
import { failedBuilder, type ResultKind, resultKindOf, whenAwaited } from "./query-builder.ts";
import { never } from "./worker-process.ts";
import { hasTag, type WrappedCall, wrapService } from "./wrap-service.ts";

/** Crashed functions that keep retrying a call by themselves are left hanging after this many. */
const DEAD_CALLS_MAX = 1000;

/** A function whose calls have failed for longer than `patience` is left hanging after this many. */
const SLOW_RETRIES_MAX = 10;

/** How much of a call's first argument tells it from other calls. */
const SUBJECT_CHARS_MAX = 500;

/** A call that has reached its fake. */
export interface ServiceCall extends Visit {
  readonly argumentText: string;
  outcome?: "value" | "nothing";
}

export class ServiceCalls {
  readonly calls: ServiceCall[] = [];
  readonly wrappers: Set<unknown> = new Set();
  readonly connections: PoolConnections = new PoolConnections();
  /** What each method returns, and so how it must fail. All trials of a check share it. */
  readonly resultKinds: Map<string, ResultKind>;
  readonly #failures = new Map<Frame, { readonly count: number; readonly since: number }>();
  readonly #parts: TrialParts;
  readonly #injector: Injector;
  #deadCalls = 0;

  constructor(parts: TrialParts, injector: Injector, baseline: ServiceCalls | undefined) {
    this.#parts = parts;
    this.#injector = injector;
    this.resultKinds = baseline?.resultKinds ?? new Map<string, ResultKind>();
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
    if (isBeginOrRollback(call)) return call.invoke();
    if (frame === undefined) return this.#callFromScenario(call);
    if (!call.isOnResult || this.#expectedKind(call) !== "value") return this.#callWithFaults(frame, service, call);
    // A result's synchronous methods, such as `row.toJSON()`, do no I/O. Only calling a method shows which kind it is.
    const result = call.invoke();
    if (resultKindOf(result) === "value") return call.wrapResult(result);
    this.resultKinds.set(call.path, resultKindOf(result));
    return this.#callWithFaults(frame, service, { ...call, invoke: () => result });
  }

  #expectedKind({ path, method }: WrappedCall): ResultKind {
    return this.resultKinds.get(path) ?? (hasTag(method, "AsyncFunction") ? "promise" : "value");
  }

  /** The scenario may open a collection or a channel, and give it to its handlers. */
  #callFromScenario({ invoke, wrapResult }: WrappedCall): unknown {
    const result = invoke();
    const kind = resultKindOf(result);
    if (kind === "builder") return result;
    return kind === "value" ? wrapResult(result) : Promise.resolve(result).then(wrapResult);
  }

  #callWithFaults(frame: Frame, service: string, call: WrappedCall): unknown {
    if (frame.host.isDead && ++this.#deadCalls > DEAD_CALLS_MAX) return never();
    const injector = this.#injector;
    const { path } = call;
    const kind = this.#expectedKind(call);
    this.resultKinds.set(path, kind);
    const visit = injector.visit(frame, { place: `${frame.place}/${path}`, label: path });
    visit.point.canFail = true;
    visit.point.subject = withoutIds(argumentText(call.args[0]).slice(0, SUBJECT_CHARS_MAX));
    frame.callCount += 1;
    try {
      injector.assertAlive(frame);
      injector.beforeEffect(visit, service);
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
    return delay === undefined
      ? this.#invoke(visit, call)
      : this.#follow(
          frame,
          delay.then(() => this.#invoke(visit, call)),
        );
  }

  #invoke(visit: Visit, { path, args, invoke, wrapResult }: WrappedCall): unknown {
    const { frame, point } = visit;
    this.#injector.assertAlive(frame);
    const call: ServiceCall = { ...visit, argumentText: args.map(argumentText).join(", ") };
    this.calls.push(call);
    this.#parts.story.add(`  ${path}(${call.argumentText})`);
    const result = invoke();
    const kind = resultKindOf(result);
    this.resultKinds.set(path, kind);
    // A delayed call can return only a plain promise.
    if (kind !== "promise") point.chances.delete("slow");
    const reply = (value: unknown) => wrapResult(this.#reply(call, value));
    if (kind === "value") return reply(result);
    const start = (promise: unknown) => this.#follow(frame, Promise.resolve(promise).then(reply));
    return kind === "promise" ? start(result) : whenAwaited(result as object, start);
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
      this.connections.destroy(value);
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

function argumentText(argument: unknown): string {
  try {
    return JSON.stringify(argument) ?? typeof argument;
  } catch {
    return "…";
  }
}
