/** Builds the tree of lines for a job: its steps with their undos, races with their branches, and called children. */

import { firstAt } from "./axis.ts";
import { grouped } from "./groups.ts";
import { CHILD_SEPARATOR, isFinished, type Job, type Line, parentOf, type Status } from "./line.ts";
import {
  flattened,
  isFunction,
  NOISE_MS,
  type Run,
  type Segment,
  type Span,
  type Step,
  segmentsBefore,
  segmentsOf,
} from "./segments.ts";

/** What the page has read. */
export interface Readings {
  now: number;
  /** The children whose calls are open, by ID. */
  children: ReadonlyMap<string, Run | undefined>;
}

/** A running function is reported only after about a second, so a shorter gap says nothing. */
const GAP_MS_MIN = 2000;

const UNDO = "{undo}";
/** Dialogs, explanations and `getSteps` name a wait for children without this prefix. */
const CHILDREN = "{children}";
const JOB_STATUSES: Record<string, Status> = { dead: "failed", completed: "done", active: "running" };

function statusOf(step: Step, undo: Step | undefined, run: Run): Status {
  if (undo?.state === "completed") return step.state === "failed" ? "failed" : step.isHook ? "done" : "undone";
  const { state, running, failed, limiter, due, isStopped } = undo ?? step;
  if (state !== "waiting") return state === "completed" ? "done" : state;
  if (isFinished(run)) return "unfinished";
  if (running !== undefined) return "running";
  if (!isFunction(undo ?? step) || limiter !== undefined) return "waiting";
  if (isStopped) return "failed";
  if (failed) return "retrying";
  // A step with an undo is stored when it starts.
  return due === undefined && run.state === "active" && run.permits.length === 0 ? "running" : "waiting";
}

function stepLines(job: Job, readings: Readings, prefix: string): Line[] {
  const { run } = job;
  const { addedAt, steps } = run;
  const jobEnd = run.finished ?? readings.now - addedAt;
  const undos = new Map(
    steps.filter(({ kind }) => kind === "undo").map((undo) => [undo.name.slice(UNDO.length), undo]),
  );
  const undone = new Set(steps.filter(({ name }) => undos.has(name)).map(({ name }) => UNDO + name));
  const hasLosers = steps.some(({ state }) => state === "cancelled");
  const ends = hasLosers ? steps.flatMap(({ to }) => to ?? []).sort((a, b) => a - b) : [];
  const deathAt = isFinished(run) ? steps.find(({ name }) => name === run.cause)?.to : undefined;
  const endOf = ({ from, to, state, kind }: Step) => {
    // A wait that has lost a `Promise.race` has no end of its own. The next outcome won that race.
    const lostAt = state === "cancelled" ? ends[firstAt(ends, (end) => end > from)] : undefined;
    return Math.max(from, to ?? lostAt ?? (kind === "undo" ? undefined : deathAt) ?? jobEnd);
  };
  const timed = (step: Step) => segmentsOf(step, { run, end: endOf(step) });
  const hasLine = ({ kind, name }: Step) => kind !== "undo" || !undone.has(name);
  return steps.filter(hasLine).map((step) => {
    const { name, kind, child } = step;
    const undo = undos.get(name);
    const key = prefix + name;
    const childRun = child && readings.children.get(child.id);
    const called =
      child &&
      childRun &&
      jobLine({ queue: child.queueName, id: child.id, run: childRun }, readings, key + CHILD_SEPARATOR);
    // A failure hook does nothing until the job dies.
    const own = undo && step.isHook ? [] : timed(step);
    return {
      key,
      type: "step",
      label:
        kind === "undo" ? name.replace(UNDO, "Undo ") : kind === "restart" ? "Restart" : name.replace(CHILDREN, ""),
      status: statusOf(step, undo, run),
      segments: undo ? [...own, ...timed(undo)] : own,
      from: addedAt + step.from,
      to: addedAt + endOf(step),
      below: called ? (called.below.length > 0 ? called.below : [called]) : [],
      job,
      step,
      undo,
    };
  });
}

/**
 * Moves the steps of each race below it. A step names its innermost branch as `{race}branch`. The race's own entry is
 * stored when a branch has won, so it may be missing, and its times say nothing about the race.
 */
function withRaces(lines: Line[], prefix: string): Line[] {
  /** A line, or the name of a race. */
  type Item = Line | string;
  const top: Item[] = [];
  const races = new Map<string, Map<string, Item[]>>();
  const decided = new Map(lines.filter(({ step }) => step?.kind === "race").map((line) => [line.step?.name, line]));
  const place = (item: Item, branch: string | undefined) => {
    if (branch === undefined) return void top.push(item);
    const [, race, name = ""] = /^\{([^}]*)\}(.*)$/s.exec(branch) ?? [];
    const branches = race === undefined ? undefined : branchesOf(race);
    if (branches?.has(name) === false) branches.set(name, []);
    (branches?.get(name) ?? top).push(item);
  };
  /** A race takes the place of its first step. */
  const branchesOf = (race: string) => {
    if (!races.has(race)) {
      races.set(race, new Map());
      place(race, decided.get(race)?.step?.branch);
    }
    return races.get(race);
  };
  for (const line of lines) {
    if (line.step?.kind === "race") branchesOf(line.step.name);
    else place(line, line.step?.branch);
  }
  const built = (items: Item[], scope: string) =>
    grouped(
      items.map((item) => (typeof item === "string" ? raceLine(item) : item)),
      scope,
    );
  const raceLine = (race: string): Line => {
    const own = decided.get(race);
    const branches = [...(races.get(race) ?? [])].map(([name, items]): Line => {
      const key = `${prefix}{branch}${race}{${name}`;
      const below = built(items, key);
      const line = below.length === 1 ? (below[0] as Line) : parentOf(below, { key, type: "branch", label: name });
      return { ...line, branch: { name, hasWon: own?.step?.winner === name } };
    });
    if (own && branches.length === 0) return { ...own, type: "race" };
    const line = parentOf(branches, { key: prefix + race, type: "race", label: race });
    return own ? { ...line, step: own.step, status: own.status } : line;
  };
  return built(top, prefix);
}

/** A line for the steps that wait for a limiter inside the worker, and have not been stored yet. */
function permitLines(job: Job, now: number, prefix: string): Line[] {
  const { permits, steps, state } = job.run;
  return permits.flatMap(({ limiter, count }) => {
    const unstored = count - steps.filter((step) => step.limiter === limiter).length;
    if (unstored <= 0 || state !== "active") return [];
    const label = `${unstored}${unstored < count ? " more" : ""} waiting for ${limiter}`;
    const line = { key: `${prefix}{permits}${limiter}`, label, segments: [], from: now, to: now, below: [], job };
    return { ...line, type: "permits", status: "waiting", count: unstored } as const;
  });
}

/** The segments of a line, with those of a loaded child beside its call. */
function allSegments(line: Line, all: Segment[] = []): Segment[] {
  if (line.type === "step" || line.below.length === 0) for (const segment of line.segments) all.push(segment);
  for (const next of line.below) allSegments(next, all);
  return all;
}

/** A job without steps has only the times of its latest claim, during which it may have waited for a permit. */
function plainSegments(run: Run, end: number): Segment[] {
  const hasRun = run.started !== undefined && (isFinished(run) || run.state === "active");
  if (!hasRun) return run.started === undefined ? segmentsBefore(run, end) : [];
  const from = run.addedAt + (run.started ?? 0);
  const to = run.addedAt + end;
  const before = segmentsBefore({ ...run, hasDiscarded: run.hasDiscarded || run.claims > 1 }, run.started ?? 0);
  if (to - from < NOISE_MS) return [...before, { from, to, phase: run.state === "dead" ? "failed" : "work" }];
  return [...before, { from, to, phase: "untimed" }];
}

/** Marks long stretches that no step explains, such as discarded steps or the backoff of an error outside steps. */
function withUnknown(flat: Segment[], { from, to }: Span): Segment[] {
  const gap = (start: number, end: number): Segment[] =>
    end - start >= GAP_MS_MIN ? [{ from: start, to: end, phase: "unknown" }] : [];
  const between = flat.flatMap((segment, at) => [...gap(flat[at - 1]?.to ?? from, segment.from), segment]);
  return [...between, ...gap(flat.at(-1)?.to ?? from, to)];
}

export function jobLine(job: Job, readings: Readings, prefix = ""): Line {
  const { run } = job;
  const lines = stepLines(job, readings, prefix);
  const end = run.finished ?? readings.now - run.addedAt;
  const start = run.steps.reduce((first, { from }) => Math.min(first, from), end);
  const root: Line = {
    key: `${prefix}{job}`,
    type: "job",
    label: run.name || "(unnamed)",
    status: JOB_STATUSES[run.state] ?? (run.isBlocked ? "retrying" : "waiting"),
    segments: [],
    // The job's ID can have the time of a producer whose clock is ahead.
    from: run.addedAt + Math.min(0, start),
    to: lines.reduce((last, { to }) => Math.max(last, to), run.addedAt + end),
    below: [...withRaces(lines, prefix), ...permitLines(job, readings.now, prefix)],
    job,
  };
  const own = lines.length > 0 || run.permits.length > 0 ? segmentsBefore(run, start) : plainSegments(run, end);
  return { ...root, segments: withUnknown(flattened(allSegments(root, own)), root) };
}
