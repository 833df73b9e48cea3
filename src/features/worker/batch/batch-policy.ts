/**
 * Decides when a batch starts and groups its outcomes. These are pure functions so that other client implementations
 * can share their test cases.
 */

import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";

/** Take `count` jobs now, or wait. */
export type BatchDecision = { readonly flush: number } | "wait";

/**
 * Decides whether to start a batch with all ready jobs. It starts on reaching `minSize` jobs or `timeoutMs`, but never
 * when empty.
 *
 * @param depth the number of ready jobs.
 * @param elapsedMs the time waited so far.
 * @throws EchoMQError `invalid_option` for a non-integer, a negative depth or time, or a size or timeout below 1.
 */
export function decide(depth: number, elapsedMs: number, minSize: number, timeoutMs: number): BatchDecision {
  whole(depth, "depth", 0);
  whole(elapsedMs, "elapsedMs", 0);
  whole(minSize, "minSize", 1);
  whole(timeoutMs, "timeoutMs", 1);
  if (depth >= minSize) return { flush: depth };
  return elapsedMs >= timeoutMs && depth > 0 ? { flush: depth } : "wait";
}

/** A job's verdict and the server's reply to it. */
export interface ResolvedMember {
  readonly verdict: "ok" | { readonly error: unknown } | { readonly delay: number };
  /** The result of `complete`, `retry` or `delay`. */
  readonly outcome: string;
}

/** Job IDs grouped by outcome, in batch order. */
export interface BatchParts {
  readonly completed: string[];
  readonly retried: string[];
  readonly dead: string[];
  readonly delayed: string[];
}

/**
 * Puts each ID in exactly one list. A job without an entry, or whose completion or delay was rejected, counts as
 * retried.
 */
export function partition(ids: readonly string[], resolved: ReadonlyMap<string, ResolvedMember>): BatchParts {
  const parts: BatchParts = { completed: [], retried: [], dead: [], delayed: [] };
  for (const id of ids) parts[partOf(resolved.get(id))].push(id);
  return parts;
}

function partOf(member: ResolvedMember | undefined): keyof BatchParts {
  if (member === undefined) return "retried";
  const { verdict, outcome } = member;
  if (verdict === "ok") return outcome === "ok" ? "completed" : "retried";
  if ("error" in verdict) return outcome === "dead" ? "dead" : "retried";
  return outcome === "ok" ? "delayed" : "retried";
}

function whole(value: number, name: string, min: number): void {
  if (Number.isSafeInteger(value) && value >= min) return;
  throw new EchoMQError("invalid_option", `${name} must be an integer of at least ${min}, not ${quote(value)}`, {
    details: { option: name, value },
  });
}
