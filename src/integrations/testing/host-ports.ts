/**
 * Real time and real turns of the event loop, which bypass the clock port because virtual time stops for them.
 *
 * A test runner's fake timers replace the global functions and those of `node:timers`, possibly before this file loads.
 * None of them replaces the methods of the class behind `scheduler`, or `process.uptime`.
 */

import type { Clock, Timer } from "../../core/engine/ports.ts";
import { within } from "../../core/support/with-deadline.ts";

/** What the runtime offers, whatever the test fakes. */
interface Host {
  turn(): Promise<void>;
  after(ms: number, action: () => void): Timer;
  now(): number;
}

const host: Host = typeof globalThis.process?.getBuiltinModule === "function" ? nodeHost() : browserHost();

/** Starts timers in real time. */
export const realTimers: Pick<Clock, "after"> = host;

/** Resolves after one turn of the event loop, when all microtasks have run. */
export function hostTurn(): Promise<void> {
  return host.turn();
}

/** Real ms since an arbitrary start. */
export function realNow(): number {
  return host.now();
}

/** Returns whether `promise` settles within `ms` of real time. Leaves no timer behind. */
export function endsWithin(promise: Promise<unknown>, ms: number): Promise<boolean> {
  return within(host, promise, ms);
}

function nodeHost(): Host {
  const { scheduler } = process.getBuiltinModule("node:timers/promises");
  const unfaked = Object.getPrototypeOf(scheduler) as typeof scheduler;
  return {
    turn: () => unfaked.yield.call(scheduler),
    after(ms, action) {
      const controller = new AbortController();
      unfaked.wait.call(scheduler, ms, { signal: controller.signal }).then(action, () => undefined);
      return { cancel: () => controller.abort("cancelled") };
    },
    now: () => process.uptime() * 1000,
  };
}

function browserHost(): Host {
  const { setTimeout, clearTimeout, performance } = globalThis;
  return {
    // Nested zero timers would take 4 ms.
    turn() {
      const { port1, port2 } = new MessageChannel();
      return new Promise((resolve) => {
        port1.addEventListener("message", () => {
          port1.close();
          resolve();
        });
        port1.start();
        port2.postMessage(null);
      });
    },
    after(ms, action) {
      const timer = setTimeout(action, ms);
      return { cancel: () => clearTimeout(timer) };
    },
    now: () => performance.now(),
  };
}
