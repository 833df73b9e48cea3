/**
 * The promise of a step, which knows whether the handler still waits for it.
 *
 * Promises do not tell a loser that its race is over, but the language specifies how they are subscribed to:
 *
 * - `await promise` reads `promise.constructor`.
 * - `Promise.race`, `any` and `all` read it too, and then call `promise.then`. They pass every member the same function
 *   for the outcome that settles the whole group.
 *
 * So a subscription has ended once another step has called one of its functions. A group that something other than a
 * step settles is not noticed, and its steps stay wanted.
 */

/** A function that a combinator passed to `then`. */
interface Resolver {
  members: number;
  isCalled: boolean;
}

type Callback<Argument, Result> = ((argument: Argument) => Result | PromiseLike<Result>) | null | undefined;
type Executor<Value> = (resolve: (value: Value) => void, reject: (error: unknown) => void) => void;

/** The property of such a function that holds its state. A `WeakMap` would take a sixth of a wide fan-out's replay. */
const RESOLVER = Symbol("resolver");

/** The promise of a step, or one that `then` derived from it. */
export class StepPromise<Value = unknown> extends Promise<Value> {
  #onSubscribe: (() => void) | undefined;
  #awaits = 0;
  #isCaught = false;
  readonly #groups: (readonly [fulfil: Resolver, reject: Resolver])[] = [];
  readonly #derived: StepPromise[] = [];

  static {
    void Object.defineProperty(StepPromise.prototype, "constructor", {
      get(this: object) {
        if (#awaits in this) {
          this.#awaits += 1;
          this.#onSubscribe?.();
        }
        return Promise;
      },
    });
  }

  /** Creates a step's promise. It calls `onSubscribe` when the handler subscribes to it or to a derived promise. */
  static of<Value>(executor: Executor<Value>, onSubscribe: (() => void) | undefined): StepPromise<Value> {
    const promise = new StepPromise(executor);
    // A handler may start a step and await it later. An unhandled rejection in between would end the process.
    void Promise.prototype.then.call(promise, undefined, () => {});
    promise.#awaits = 0;
    promise.#onSubscribe = onSubscribe;
    return promise;
  }

  /** Returns a step's promise that settles like `promise`. */
  static following(promise: Promise<unknown>): StepPromise {
    if (#awaits in promise) return promise;
    return StepPromise.of((resolve, reject) => void promise.then(resolve, reject), undefined);
  }

  /** Whether anything has awaited it, or called its `then`. */
  get hasSubscribers(): boolean {
    return this.#awaits + this.#groups.length + this.#derived.length > 0;
  }

  /** Whether code awaits it, alone or in a group that has not settled. */
  get isAwaited(): boolean {
    return (
      !this.isAbandoned && (this.#awaits + this.#groups.length > 0 || this.#derived.some((each) => each.isAwaited))
    );
  }

  /** Whether nothing would learn of its failure. */
  get isDropped(): boolean {
    return this.#awaits + this.#groups.length === 0 && !this.#isCaught && this.#derived.every((each) => each.isDropped);
  }

  /** Whether it has subscribers, and all of them are groups that have settled without it. */
  get isAbandoned(): boolean {
    return (
      this.#awaits === 0 &&
      this.#groups.length + this.#derived.length > 0 &&
      this.#groups.every(([fulfil, reject]) => fulfil.isCalled || reject.isCalled) &&
      this.#derived.every((derived) => derived.isAbandoned)
    );
  }

  /** Whether it is in a race with another step. */
  get hasRival(): boolean {
    return this.#groups.some(([fulfil]) => fulfil.members > 1) || this.#derived.some((derived) => derived.hasRival);
  }

  /* oxlint-disable unicorn/no-thenable -- it is a promise */
  // biome-ignore lint/suspicious/noThenProperty: It is a promise.
  override then<Fulfilled = Value, Rejected = never>(
    onFulfilled?: Callback<Value, Fulfilled>,
    onRejected?: Callback<unknown, Rejected>,
  ): Promise<Fulfilled | Rejected> {
    const isGroup = this.#awaits > 0 && onFulfilled?.name === "" && onRejected?.name === "";
    const awaits = this.#awaits - Number(isGroup);
    const derived = StepPromise.of<Fulfilled | Rejected>((resolve, reject) => {
      const next = isGroup ? super.then(noted(onFulfilled), noted(onRejected)) : super.then(onFulfilled, onRejected);
      next.then(resolve, reject);
    }, this.#onSubscribe);
    // Neither the combinator's read of `constructor` nor that of `super.then` was an `await`.
    this.#awaits = awaits;
    this.#isCaught ||= typeof onRejected === "function";
    if (isGroup) this.#groups.push([joined(onFulfilled), joined(onRejected)]);
    else this.#derived.push(derived);
    return derived;
  }
}

function resolverOf(callback: object): Resolver | undefined {
  return (callback as { [RESOLVER]?: Resolver })[RESOLVER];
}

function joined(callback: object): Resolver {
  const resolver = resolverOf(callback) ?? { members: 0, isCalled: false };
  resolver.members += 1;
  Reflect.set(callback, RESOLVER, resolver);
  return resolver;
}

function noted<Argument, Result>(callback: (argument: Argument) => Result): (argument: Argument) => Result {
  return (argument) => {
    const resolver = resolverOf(callback);
    if (resolver !== undefined) resolver.isCalled = true;
    return callback(argument);
  };
}
