/**
 * Divides the time of a step into work and kinds of waiting.
 *
 * Time counts as work only if the journal says so. What it does not explain is `unknown`.
 */

import type { Run } from "../../../src/integrations/dashboard/api/run.ts";

export type { Run };
export type Step = Run["steps"][number];

/** What time was spent on. Where several overlap, the first counts. */
export const PHASES = {
  work: "Work",
  failed: "Failed attempt",
  undo: "Undo",
  stopped: "Stopped attempt",
  untimed: "Work or waiting",
  child: "Child job",
  permit: "Waiting for a permit",
  limited: "Waiting for a rate limit",
  backoff: "Backoff",
  message: "Waiting for a message",
  sleep: "Sleeping",
  operator: "Waiting for a retry",
  queued: "Queued",
  unknown: "Not recorded",
};
export type Phase = keyof typeof PHASES;
const ORDER = Object.keys(PHASES) as Phase[];

/** Times are Unix ms. */
export interface Span {
  from: number;
  to: number;
}

export interface Segment extends Span {
  phase: Phase;
  /** The number of its attempt. Attempts before the latest manual retry have one below 1. */
  attempt?: number | undefined;
  error?: string | undefined;
}

/** What a step's times depend on, besides its own record. Like those, these count from the job's `addedAt`. */
export interface Setting {
  run: Run;
  /** Where the step ends if it has no end of its own. */
  end: number;
}

/** Workers store no shorter wait, and it would only fringe the bars. */
export const NOISE_MS = 50;

/** A worker notes `timedFrom` when it stores an attempt, which is a little after that has ended. */
const STORING_MS_MAX = 2000;

export const isBusy = ({ phase }: Segment) =>
  phase === "work" || phase === "failed" || phase === "undo" || phase === "stopped";
export const isFunction = ({ kind }: Step) => kind === "run" || kind === "undo";
export const lengthOf = (spans: readonly Span[]) => spans.reduce((sum, { from, to }) => sum + to - from, 0);
const sum = (lengths: readonly number[]) => lengths.reduce((all, ms) => all + ms, 0);

/** Lays segments end to end. */
class Track {
  readonly segments: Segment[] = [];
  readonly #run: Run;
  at: number;

  constructor(run: Run, at: number) {
    this.#run = run;
    this.at = at;
  }

  until(to: number, phase: Phase, { attempt, error }: Partial<Segment> = {}): void {
    const { addedAt } = this.#run;
    const segment = { from: addedAt + this.at, to: addedAt + Math.max(this.at, to), phase, attempt, error };
    if (to - this.at >= NOISE_MS || isBusy(segment)) this.segments.push(segment);
    this.at = Math.max(this.at, to);
  }

  /** If an operator retried the job before `to`, nothing could happen until then. */
  untilRetry(to: number): boolean {
    const retry = this.#run.retries.findLast((at) => at >= this.at && at <= to + NOISE_MS);
    if (retry !== undefined) this.until(Math.min(retry, to), "operator");
    return retry !== undefined;
  }
}

/** An attempt that worked for the first, third, … of the lengths in `work`, and waited for permits in between. */
interface Attempt extends Pick<Segment, "phase" | "attempt" | "error"> {
  to: number;
  work: readonly number[];
  /** Set if an earlier release ran it from this time on. Any part of that may have been a wait. */
  untimedFrom?: number;
  backoffMs?: number | undefined;
}

function attemptsOf(step: Step, { run, end }: Setting): Attempt[] {
  const { failures = [], failed = 0, aborted, running } = step;
  const timed = (phase: Phase, attempt: number, { from, to, work }: Span & Pick<Step, "work">): Attempt => {
    const isTimed = to - from <= NOISE_MS + 1 || to >= (run.timedFrom ?? Number.POSITIVE_INFINITY) - STORING_MS_MAX;
    if (work || isTimed) return { phase, attempt, to, work: work ?? [to - from] };
    return { phase, attempt, to, work: [0], untimedFrom: from };
  };
  const attempts = failures.map(
    (failure, at): Attempt => ({
      ...timed("failed", failed - failures.length + at + 1, failure),
      backoffMs: failure.backoffMs,
      error: run.errors[failure.error],
    }),
  );
  if (aborted) attempts.push({ ...aborted, phase: "stopped" });
  const phase = step.kind === "undo" ? "undo" : "work";
  if (running !== undefined) attempts.push({ phase, attempt: failed + 1, to: end, work: [Math.max(0, end - running)] });
  if (step.state === "completed" && !step.byOperator)
    attempts.push(timed(phase, failed + 1, { from: failures.at(-1)?.to ?? step.from, to: end, work: step.work }));
  return attempts.sort((a, b) => a.to - b.to);
}

function functionSegments(step: Step, setting: Setting): Segment[] {
  const { state, due, snoozed, rateLimit, failed = 0, failures = [] } = step;
  const track = new Track(setting.run, step.from);
  const hasLimiter = (step.limiter ?? step.via) !== undefined;
  let previous: Attempt | undefined;
  const waitUntil = (to: number) => {
    if (snoozed !== undefined && (snoozed <= to || to === setting.end)) track.until(Math.min(snoozed, to), "sleep");
    track.until(to, hasLimiter ? "permit" : "queued");
  };
  const idleUntil = (to: number, isRecorded: boolean) => {
    if (previous?.backoffMs !== undefined) track.until(Math.min(to, previous.to + previous.backoffMs), "backoff");
    // Only the latest five failures are stored, and an earlier release did not store their backoffs.
    const hasDropped = previous === undefined && failed > failures.length;
    const wasRetried = !hasDropped && track.untilRetry(to);
    const lacksBackoff = previous?.phase === "failed" && previous.backoffMs === undefined && !wasRetried;
    if (hasDropped || lacksBackoff || !isRecorded) return track.until(to, "unknown");
    if (rateLimit !== undefined && rateLimit.from < to) {
      waitUntil(rateLimit.from);
      track.until(Math.min(rateLimit.to, to), "limited");
    }
    waitUntil(to);
  };
  for (const attempt of attemptsOf(step, setting)) {
    const { to, work, untimedFrom, phase } = attempt;
    let at = to - sum(work);
    idleUntil(untimedFrom ?? at, untimedFrom === undefined);
    if (untimedFrom !== undefined) track.until(to, "untimed");
    for (const [index, ms] of work.entries()) {
      at += ms;
      if (index % 2 === 1) track.until(at, "permit");
      else if (untimedFrom === undefined || phase === "failed") track.until(at, phase, attempt);
    }
    previous = attempt;
  }
  if (step.byOperator) track.until(setting.end, "operator");
  if (state === "completed" || state === "failed" || step.running !== undefined) return track.segments;
  // The due time of a step that waits for a retry is the end of its backoff, also after an operator has moved it.
  if (previous?.phase === "failed" && due !== undefined)
    previous = { ...previous, backoffMs: Math.min(due - previous.to, previous.backoffMs ?? due - previous.to) };
  if (step.isStopped) track.until(setting.end, "operator");
  // Without a due time or a limiter, it was stored when it started. It may be running, or its worker may have crashed.
  else if (previous?.phase !== "stopped" || (rateLimit?.to ?? 0) > previous.to)
    idleUntil(setting.end, step.limiter !== undefined || due !== undefined);
  return track.segments;
}

/** The segments of a step or an undo, in order. */
export function segmentsOf(step: Step, setting: Setting): Segment[] {
  if (isFunction(step)) return functionSegments(step, setting);
  const { kind, from, sent, due } = step;
  const { run, end } = setting;
  const track = new Track(run, from);
  if (kind === "call" || kind === "children") {
    track.until(end, "child", { error: run.errors[step.failures?.at(-1)?.error ?? -1] });
  } else if (kind === "wait" || kind === "sleep") {
    // Once the message has arrived or the time is up, the job only waits for a worker.
    track.until(Math.min(end, sent ?? due ?? end), kind === "wait" ? "message" : "sleep");
    track.untilRetry(end);
    track.until(end, "queued");
  }
  return track.segments;
}

/** The time from a job's addition to its first step, at `start`. */
export function segmentsBefore(run: Run, start: number): Segment[] {
  const track = new Track(run, 0);
  if (run.hasDiscarded) track.until(run.retries.findLast((at) => at <= start) ?? start, "unknown");
  track.until(Math.min(start, run.delayMs), "sleep");
  track.until(start, "queued");
  return track.segments;
}

/** Keeps one phase for each moment, so that the lengths add up to the time that has passed. */
export function flattened(segments: readonly Segment[]): Segment[] {
  const open = ORDER.map(() => 0);
  const edges: { at: number; change: number; index: number }[] = [];
  // The steps of a fan-out overlap. Joining each to the one before it leaves few edges to sort.
  const latest = new Map<Phase, { from: number; end: { at: number } }>();
  for (const { from, to, phase } of segments) {
    const known = latest.get(phase);
    if (known && from >= known.from && from <= known.end.at) {
      known.end.at = Math.max(known.end.at, to);
      continue;
    }
    const index = ORDER.indexOf(phase);
    const end = { at: to, change: -1, index };
    edges.push({ at: from, change: 1, index }, end);
    latest.set(phase, { from, end });
  }
  const flat: Segment[] = [];
  let from = 0;
  for (const { at: to, change, index } of edges.sort((a, b) => a.at - b.at)) {
    const phase = ORDER[open.findIndex((count) => count > 0)];
    const last = flat.at(-1);
    if (phase && last?.phase === phase && last.to === from) last.to = to;
    else if (phase && to > from) flat.push({ from, to, phase });
    open[index] = (open[index] ?? 0) + change;
    from = to;
  }
  return flat;
}

/** The total length of each phase that occurs. */
export function totals(segments: readonly Segment[]): [Phase, number][] {
  const sums = new Map<Phase, number>();
  for (const { from, to, phase } of segments) sums.set(phase, (sums.get(phase) ?? 0) + to - from);
  return [...sums].sort(([a], [b]) => ORDER.indexOf(a) - ORDER.indexOf(b));
}

export const LANES_MAX = 100;

/** Puts each attempt in the first free lane, so the number of lanes is the most that ran at once. */
export function lanesOf(segments: readonly Segment[]): Segment[][] {
  const lanes: Segment[][] = [];
  const ends: number[] = [];
  for (const segment of segments.filter(isBusy).sort((a, b) => a.from - b.from)) {
    // A step is stored a little after it has returned its permit, and the next one's short wait is not stored at all.
    const slack = Math.min(NOISE_MS, (segment.to - segment.from) / 2);
    const freeBy = segment.from + slack;
    const free = ends.findIndex((end) => end <= freeBy);
    const at = free >= 0 ? free : Math.min(lanes.length, LANES_MAX - 1);
    if (at === lanes.length) lanes.push([]);
    lanes[at]?.push(segment);
    ends[at] = segment.to;
  }
  return lanes;
}
