/**
 * A typed event emitter that does not throw on an unhandled `error` event.
 *
 * Listener errors and rejections go to `onListenerError` and do not affect other listeners. Unknown event names are
 * rejected, to catch typos.
 */

import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { runInCleanContext } from "../engine/context-ports.ts";
import { nearestName } from "./option-check.ts";
import { isThenable } from "./thenable.ts";

/** May be async. The return value is ignored. */
type Listener<Args extends readonly unknown[]> = (...args: Args) => unknown;

/**
 * Advice for event names that an emitter does not support. Shared by queues and workers.
 */
const FOREIGN: Readonly<Record<string, string>> = {
  completed: "listen on the Worker, or on QueueEvents from other processes; job.result() waits for one job",
  failed: "listen on the Worker, or on QueueEvents from other processes; job.result() waits for one job",
  active: "listen on the Worker, or on QueueEvents from other processes",
  drained: "listen on the Worker, or on QueueEvents from other processes",
  progress: "QueueEvents emits it, and queue.getJob(id) has it",
  stalled: "QueueEvents emits it, job.crashes counts it, and the Worker calls onPoison when a job reaches crashLimit",
  dead: "listen on the Worker, or on QueueEvents from other processes",
  added: "use the result of add(), or QueueEvents",
  waiting: "use the result of add(), or the added event of QueueEvents",
  delayed: "use the result of add(), or the added event of QueueEvents",
  duplicated: "check outcome and existing on the result of add()",
  deduplicated: "check outcome and existing on the result of add()",
  removed: "use the result of remove(), or QueueEvents",
  cleaned: "use the result of clean(), or the removed event of QueueEvents",
  paused: "await pause() instead",
  resumed: "await resume() instead",
  ready: "calls wait for the connection automatically; worker.health() reports its state",
  closing: "listen to closed",
};

/** A listener and how it was registered. */
interface Entry {
  readonly listener: Listener<never>;
  /** Whether it is for the next event only. */
  readonly isOnce: boolean;
}

/** Follows the calls of an emitter's listeners. */
export interface ListenerWatch {
  /** Called before and after the listeners of one event. */
  begin(): void;
  end(): void;
  /** Resolves like the promise that a listener has returned. */
  follow(reply: PromiseLike<unknown>): Promise<unknown>;
}

const passiveListeners = new WeakSet<object>();

/** Marks one of the library's own listeners, which {@link Emitter.isHandled} does not count. */
export function passive<Args extends readonly unknown[]>(listener: Listener<Args>): Listener<Args> {
  passiveListeners.add(listener);
  return listener;
}

/** Registers listeners and calls them, in the order of registration. */
export class Emitter<Events extends { [Name in keyof Events]: readonly unknown[] }> {
  readonly #listeners = new Map<keyof Events, Entry[]>();
  readonly #names: readonly (keyof Events & string)[];
  readonly #onListenerError: (error: unknown) => void;
  readonly #watch: ListenerWatch | undefined;

  /**
   * @param names the supported events.
   * @param onListenerError receives listener errors; must not throw.
   */
  constructor(
    names: readonly (keyof Events & string)[],
    onListenerError: (error: unknown) => void,
    watch?: ListenerWatch,
  ) {
    this.#watch = watch;
    this.#names = names;
    this.#onListenerError = onListenerError;
  }

  /**
   * Adds a listener. A function added twice is called twice.
   *
   * @throws EchoMQError `unknown_option` for an unknown event, `invalid_option` for an invalid listener.
   */
  on<Name extends keyof Events>(name: Name, listener: Listener<Events[Name]>): void {
    this.#add(name, listener, false);
  }

  /** Adds a one-time listener, which {@link Emitter.off} can remove. Throws like `on`. */
  once<Name extends keyof Events>(name: Name, listener: Listener<Events[Name]>): void {
    this.#add(name, listener, true);
  }

  /** Removes the listener's earliest registration, if any. */
  off<Name extends keyof Events>(name: Name, listener: Listener<Events[Name]>): void {
    this.#remove(name, (entry) => entry.listener === listener);
  }

  /** Whether the event has listeners, so that callers can skip building costly arguments. */
  has(name: keyof Events): boolean {
    return (this.#listeners.get(name)?.length ?? 0) > 0;
  }

  /** Whether the application listens. */
  isHandled(name: keyof Events): boolean {
    return this.#listeners.get(name)?.some(({ listener }) => !passiveListeners.has(listener)) ?? false;
  }

  /** Calls each listener in a clean async context. Returns whether there was one. */
  emit<Name extends keyof Events>(name: Name, ...args: Events[Name]): boolean {
    const entries = this.#listeners.get(name);
    if (entries === undefined || entries.length === 0) return false;
    this.#watch?.begin();
    for (const entry of entries) {
      const { listener, isOnce } = entry;
      // A nested emit may already have called this listener.
      if (isOnce && !this.#remove(name, (other) => other === entry)) continue;
      try {
        const reply = runInCleanContext(listener as Listener<Events[Name]>, ...args);
        if (isThenable(reply)) (this.#watch?.follow(reply) ?? Promise.resolve(reply)).catch(this.#onListenerError);
      } catch (error) {
        this.#onListenerError(error);
      }
    }
    this.#watch?.end();
    return true;
  }

  #add<Name extends keyof Events>(name: Name, listener: Listener<Events[Name]>, isOnce: boolean): void {
    this.#assertListener(name, listener);
    // Copy on write, so that an emit in progress is unaffected.
    this.#listeners.set(name, [...(this.#listeners.get(name) ?? []), { listener, isOnce }]);
  }

  #remove(name: keyof Events, matches: (entry: Entry) => boolean): boolean {
    const entries = this.#listeners.get(name) ?? [];
    const at = entries.findIndex(matches);
    if (at >= 0) this.#listeners.set(name, entries.toSpliced(at, 1));
    return at >= 0;
  }

  #assertListener(name: unknown, listener: unknown): void {
    if (!(this.#names as readonly unknown[]).includes(name)) {
      throw new EchoMQError("unknown_option", `Unknown event ${quote(name)}: ${this.#adviceFor(name)}`);
    }
    if (typeof listener === "function") return;
    throw new EchoMQError("invalid_option", `A listener must be a function, not ${quote(listener)}`);
  }

  #adviceFor(name: unknown): string {
    if (typeof name === "string") {
      const reason = Object.hasOwn(FOREIGN, name) ? FOREIGN[name] : undefined;
      if (reason !== undefined) return reason;
      const nearest = nearestName(name, this.#names);
      if (nearest !== undefined) return `did you mean ${nearest}?`;
    }
    return `the events are ${this.#names.join(", ")}`;
  }
}
