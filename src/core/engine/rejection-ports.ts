/**
 * The port for unhandled rejections.
 *
 * A step's error also rejects the promises of `async` functions and combinators that a handler has started and will
 * await later. Those are native promises, which cannot be marked as handled, and Node.js would end the process.
 */

import { errorsIn } from "../../protocol/inner-errors.ts";
import type { Ports } from "./ports.ts";

type Listener = (reason: unknown) => void;

/** Browsers have no `process`, and only log an unhandled rejection. */
interface Platform {
  readonly process?: {
    readonly execArgv?: readonly string[];
    readonly env?: { readonly NODE_OPTIONS?: string };
    on?(event: "unhandledRejection", listener: Listener): unknown;
    off(event: "unhandledRejection", listener: Listener): unknown;
    listenerCount(event: "unhandledRejection"): number;
  };
}

const tolerated = new Set<unknown>();
/** Other rejections that only this module's listener has heard. */
const others: Error[] = [];

function isTolerated(reason: unknown): boolean {
  return errorsIn(reason).some((error) => tolerated.has(error));
}

/** Keeps `error` from ending the process as an unhandled rejection during this turn of the event loop. */
export function tolerateRejection(error: unknown, ports: Pick<Ports, "later">): void {
  const { process } = globalThis as Platform;
  if (process?.on === undefined) return;
  const isListening = tolerated.size > 0;
  tolerated.add(error);
  if (isListening) return;
  const listener: Listener = (reason) => {
    if (!isTolerated(reason) && process.listenerCount("unhandledRejection") === 1) others.push(reason as Error);
  };
  process.on("unhandledRejection", listener);
  ports.later(() => {
    process.off("unhandledRejection", listener);
    tolerated.clear();
    // Without the listener, these get the treatment that they would have had.
    for (const reason of others.splice(0)) void Promise.reject(reason);
  });
}

/**
 * Offers `claim` each rejection that would end the process, in its promise's async context, until the returned function
 * is called. It does not listen if anything else does: Vitest, for example, reports nothing beside another listener.
 */
export function interceptRejections(claim: (reason: unknown) => boolean): () => void {
  const { process } = globalThis as Platform;
  if (process?.on === undefined) return () => {};
  const countListeners = () => process.listenerCount("unhandledRejection") - Math.min(tolerated.size, 1);
  const stop = () => void process.off("unhandledRejection", listener);
  const listener: Listener = (reason) => {
    if (countListeners() > 1 || isTolerated(reason) || claim(reason)) return;
    // Without the listener, it gets the treatment that it would have had.
    stop();
    // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- it passes on whatever was thrown
    void Promise.reject(reason);
  };
  const flags = [...(process.execArgv ?? []), process.env?.NODE_OPTIONS].join(" ");
  const isFatal = !/--unhandled[-_]rejections[= ](?:warn|none)/.test(flags);
  if (isFatal && countListeners() === 0) process.on("unhandledRejection", listener);
  return stop;
}
