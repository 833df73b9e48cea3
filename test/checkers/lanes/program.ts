/** Turns a seed into a backlog in lanes, the workers that run it, and what happens meanwhile. */

import { Draw } from "../runner/draw.ts";

/** `released` is the latest release with its own scripts, and `served` the same on a current module or server. */
export type Version = "current" | "released" | "served";

export const ACTIONS = [
  "pause",
  "drain",
  "drain queue",
  "released drain",
  "limit",
  "order",
  "rate",
  "default limit",
  "crash",
  "hang",
  "new lane",
] as const;

export interface Action {
  readonly kind: (typeof ACTIONS)[number];
  readonly atMs: number;
  readonly lane: string;
}

export interface Program {
  readonly seed: number;
  /** The weight of each lane. Jobs without a lane are under the empty name. */
  readonly weights: Readonly<Record<string, number>>;
  /** The lane and the run time of each job. */
  readonly jobs: readonly { readonly lane: string; readonly ms: number }[];
  /** The first worker is current, and is the one that can crash. */
  readonly secondWorker: Version;
  readonly slots: number;
  /** Multiplies the times of jobs and actions. At {@link SLOW_PACE}, current workers prefetch with a long window. */
  readonly pace: number;
  readonly latencyMs: number;
  readonly losesMessages: boolean;
  readonly actions: readonly Action[];
}

const JOBS = 900;

export const SLOW_PACE = 10;

/** Actions start once prefetch has reached its full size, and end before the backlog does. */
const FIRST_ACTION_MS = 200;
const LAST_ACTION_MS = 320;

/** Consecutive seeds start with each action in turn. Every third such round is slow. */
export function programOf(seed: number): Program {
  const { int, oneOf } = new Draw(seed, 1);
  const lanes = Array.from({ length: oneOf(3, 4, 6, 12, 300) }, (_, at) => `tenant-${at}`);
  const isWeighted = int(0, 2) === 0;
  const weights = Object.fromEntries(lanes.map((lane) => [lane, isWeighted ? int(1, 4) : 1]));
  if (int(0, 2) === 0) weights[""] = 1;
  const round = Object.entries(weights).flatMap(([lane, weight]) => Array<string>(weight).fill(lane));
  const kinds = [ACTIONS[seed % ACTIONS.length], ...Array.from({ length: int(0, 2) }, () => oneOf(...ACTIONS))];
  const pace = Math.floor(seed / ACTIONS.length) % 3 === 2 ? SLOW_PACE : 1;
  return {
    seed,
    pace,
    weights,
    jobs: Array.from({ length: JOBS }, (_, at) => ({ lane: round[at % round.length], ms: int(10 * pace, 30 * pace) })),
    secondWorker: oneOf<Version>("current", "released", "served"),
    slots: int(14, 20),
    latencyMs: oneOf(0, 0, 1),
    losesMessages: int(0, 2) === 0,
    // Each action has a lane of its own, so that its rule needs no exception for the others.
    actions: kinds.map((kind, at) => ({ kind, atMs: pace * int(FIRST_ACTION_MS, LAST_ACTION_MS), lane: lanes[at] })),
  };
}
