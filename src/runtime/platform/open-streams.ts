/**
 * The event streams of this process, which end when a shutdown begins. A server would otherwise wait for them until
 * its timeout, although their clients can continue on another one.
 */

import { processWide } from "../../protocol/package-copies.ts";

/** A client that has not taken the rest of its stream this long into a shutdown loses its connection. */
export const STALLED_MS = 1000;

const state = () => processWide("openStreams", () => ({ shutdowns: new Set<unknown>(), ends: new Set<() => void>() }));

/** Calls `end` when a shutdown begins, or at once during one. Returns a function that unregisters it. */
export function endAtShutdown(end: () => void): () => void {
  const { shutdowns, ends } = state();
  if (shutdowns.size > 0) end();
  else ends.add(end);
  return () => void ends.delete(end);
}

/** Ends every open stream, and each one that opens until the returned function is called. */
export function endStreams(): () => void {
  const { shutdowns, ends } = state();
  const allow = (): void => void shutdowns.delete(allow);
  shutdowns.add(allow);
  for (const end of ends) end();
  return allow;
}
