/**
 * The `signal` option of the calls that wait or work in bulk.
 *
 * A read or a wait is raced against its signal. A call that writes checks it between batches instead, so that it has
 * stopped writing by the time that it rejects.
 */

import { assertKnownOptions, invalidOption } from "./option-check.ts";
import type { SignalLike } from "./signal.ts";

/** Lets you abort a call. */
export interface AbortOptions {
  /**
   * Stops the call, which rejects with the signal's reason and undoes nothing. A wait ends, but its job goes on. A bulk
   * action stops after its current batch. An add has either stored nothing, or has begun to store and ignores the
   * abort.
   */
  readonly signal?: SignalLike | undefined;
}

/** Returns the signal among a call's options. Throws `invalid_option`, or its reason if it is already aborted. */
export function signalOf(options: AbortOptions | undefined): SignalLike | undefined {
  const signal = options?.signal;
  if (signal === undefined) return undefined;
  if (typeof signal?.throwIfAborted !== "function") throw invalidOption("signal", "an AbortSignal", signal);
  signal.throwIfAborted();
  return signal;
}

/** Like {@link signalOf}, for a call that has no other option. */
export function onlySignalOf(options: AbortOptions | undefined, owner: string): SignalLike | undefined {
  assertKnownOptions(options, { owner, known: ["signal"] });
  return signalOf(options);
}

/** Settles like `promise`, or rejects with the signal's reason first. It does not stop the work behind the promise. */
export function unlessAborted<Value>(promise: Promise<Value>, signal: SignalLike | undefined): Promise<Value> {
  if (signal === undefined) return promise;
  const { promise: raced, resolve, reject } = Promise.withResolvers<Value>();
  const stopWatching = onAbort(signal, () => reject(signal.reason));
  void promise.finally(stopWatching).then(resolve, reject);
  return raced;
}

/** Yields the items of a source that may stall, until the signal is aborted. Then it throws the reason. */
export async function* untilAborted<Item>(
  source: Iterable<Item> | AsyncIterable<Item>,
  signal: SignalLike | undefined,
): AsyncGenerator<Item, void> {
  const items = (async function* () {
    yield* source;
  })();
  try {
    for (;;) {
      signal?.throwIfAborted();
      const next = await unlessAborted(items.next(), signal);
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    // The source closes only after its pending read, which an abort does not wait for.
    const closing = items.return();
    if (signal?.aborted === true) closing.catch(() => undefined);
    else await closing;
  }
}

/** Implements a method such as `waitUntilReady`, which only waits and has no other option. */
export async function abortableWait(
  owner: string,
  options: AbortOptions | undefined,
  wait: () => Promise<void>,
): Promise<void> {
  const signal = onlySignalOf(options, owner);
  await unlessAborted(wait(), signal);
}

interface Watch {
  readonly listeners: Set<() => void>;
  readonly notify: () => void;
}

const watches = new WeakMap<SignalLike, Watch>();

/**
 * Calls `listener` when the signal is aborted, or at once if it is. Returns a function that stops watching.
 *
 * All who watch a signal share one listener, because Node.js warns of a leak from the eleventh on. The last one removes
 * it, because a signal from `AbortSignal.any` is not collected while it has a listener.
 */
export function onAbort(signal: SignalLike | undefined, listener: () => void): () => void {
  if (signal?.aborted === true) listener();
  if (signal === undefined || signal.aborted) return () => {};
  const { listeners, notify } = watches.getOrInsertComputed(signal, createWatch);
  if (listeners.size === 0) signal.addEventListener("abort", notify);
  listeners.add(listener);
  return () => {
    listeners.delete(listener);
    if (listeners.size === 0) signal.removeEventListener("abort", notify);
  };
}

function createWatch(): Watch {
  const listeners = new Set<() => void>();
  const notify = (): void => {
    for (const listener of listeners) listener();
  };
  return { listeners, notify };
}
