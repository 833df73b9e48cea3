/** A program for the limiter checker: limiters, one worker per queue, and steps at given times. */

export interface Limits {
  readonly concurrency?: number;
  readonly rate?: { readonly max: number; readonly duration: number; readonly algorithm: "window" | "bucket" };
}

/** One limiter of a call. */
export interface Need {
  readonly limiter: string;
  readonly key?: string;
  readonly cost?: number;
}

/**
 * What a handler does with its needs: a call for each `in turn`, or one call that holds them all, `nested` or taken
 * `together`. A job without needs makes one call without a permit.
 */
export interface Work {
  readonly needs: readonly Need[];
  readonly how: "in turn" | "nested" | "together";
  readonly callMs: number;
  /** How long the handler works before it first asks, in each of its runs. */
  readonly setupMs?: number;
  readonly inStep?: true;
  /** The call ignores its signal, and outlives its job: by half a lease, or for ever. */
  readonly hangs?: "for a while" | "for ever";
}

export interface Add {
  readonly do: "add";
  /** The jobs are called `<name>-0`, `<name>-1` and so on. */
  readonly name: string;
  readonly count: number;
  readonly queue: string;
  readonly lane?: string;
  readonly priority?: number;
  /** The jobs are versions of one document, deduplicated in this mode. */
  readonly latest?: "debounce" | "keepLast";
  readonly work: Work;
}

export type Action =
  | Add
  | { readonly do: "cancel" | "remove"; readonly job: string }
  | { readonly do: "pause"; readonly limiter: string; readonly ms: number }
  /** Replaces every worker, and multiplies every limit by `factor`. */
  | { readonly do: "deploy"; readonly factor: number };

export type Step = Action & { readonly at: number };

export interface Program {
  readonly seed: number;
  readonly limiters: Readonly<Record<string, Limits>>;
  /** The concurrency of each queue's worker. */
  readonly workers: Readonly<Record<string, number>>;
  readonly laneCap?: number;
  readonly steps: readonly Step[];
}

/** The lane in which jobs run in order. Only deduplicated jobs use it. */
export const ORDERED_LANE = "ordered";

/** The lane of a second tenant. Each of its jobs is added when the one before has finished. */
export const QUIET_LANE = "quiet";

/** How long a handler may outlive its timeout, and how much longer than its calls that timeout is. */
export const GRACE_MS = 300;

/** The limiters' `lease`. */
export const LEASE_MS = 3000;

/** Names the copy of a limiter that a need refers to. */
export function lineOf({ limiter, key }: Need): string {
  return key === undefined ? limiter : `${limiter}/${key}`;
}

export function callsOf({ needs, how }: Work): number {
  return how === "in turn" ? Math.max(1, needs.length) : 1;
}

export function raised({ concurrency, rate }: Limits, factor: number): Limits {
  return {
    ...(concurrency && { concurrency: concurrency * factor }),
    ...(rate && { rate: { ...rate, max: rate.max * factor } }),
  };
}

export function programText({ steps, ...setup }: Program): string {
  return [setup, ...steps].map((part) => JSON.stringify(part)).join("\n");
}
