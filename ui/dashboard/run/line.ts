/** A line of the run view, and questions about a tree of them. */

import { OMITTED_ID } from "../../../src/integrations/dashboard/short-names.ts";
import type { Run, Segment, Span, Step } from "./segments.ts";

/** The first of these that a member has is the status of its group. */
export const STATUSES = {
  failed: ["Failed", "bad"],
  retrying: ["Retrying", "retrying"],
  running: ["Running", "active"],
  waiting: ["Waiting", "warn"],
  unfinished: ["Unfinished", ""],
  undone: ["Undone", "awaiting_children"],
  done: ["Completed", "good"],
  timed_out: ["Timed out", "warn"],
  cancelled: ["Cancelled", ""],
} as const;
export type Status = keyof typeof STATUSES;

export interface Job {
  queue: string;
  id: string;
  run: Run;
}

export interface Line extends Span {
  /** Identifies it in the URL. */
  key: string;
  /** A `loop` has turns, and a `group` has steps with similar names. `permits` stands for steps that are not stored. */
  type: "job" | "step" | "race" | "branch" | "group" | "loop" | "turn" | "permits";
  label: string;
  status: Status;
  /** Its own, or all those of its members. A job's do not overlap. */
  segments: Segment[];
  job: Job;
  step?: Step | undefined;
  undo?: Step | undefined;
  /** The branch of a race that it is, or is the only line of. */
  branch?: { name: string; hasWon: boolean };
  /** How many steps a `permits` line stands for. */
  count?: number;
  /** Its members, or the steps of a called child once those are loaded. */
  below: Line[];
}

/** A step's name cannot have braces, so this separates a call's key from those of its child's lines. */
export const CHILD_SEPARATOR = "{}";

export const isFinished = ({ state }: Run) => state === "dead" || state === "completed";

export const hasTrouble = ({ status, step, undo }: Line) =>
  step !== undefined && (status === "failed" || !!step.failures?.length || !!undo?.failures?.length);

export const isWaiting = ({ type, status }: Line) =>
  (type === "step" || type === "permits") && (status === "waiting" || status === "retrying");

/** Whether its row would show a name whose ID the server has left out. A turn's row lists its steps. */
export const lacksName = ({ type, key, label, below }: Line): boolean =>
  (key + label).includes(OMITTED_ID) || (type === "turn" && below.some(lacksName));

/** A line and all those below it, in order. */
export function linesIn(line: Line, all: Line[] = []): Line[] {
  all.push(line);
  for (const next of line.below) linesIn(next, all);
  return all;
}

/** The steps that a group, a loop or a race consists of, without those of their children. */
export function stepsIn(line: Line, all: Line[] = []): Line[] {
  for (const next of line.below) {
    if (next.type === "step") all.push(next);
    else stepsIn(next, all);
  }
  return all;
}

/** The segments of these lines. For 25,000 lines, `flatMap` takes several times as long. */
export function segmentsIn(lines: readonly Line[]): Segment[] {
  const all: Segment[] = [];
  for (const { segments } of lines) for (const segment of segments) all.push(segment);
  return all;
}

/** The line that stands for `below`, which must not be empty. */
export function parentOf(below: Line[], own: Pick<Line, "key" | "type" | "label">): Line {
  const statuses = new Set(below.map(({ status }) => status));
  return {
    ...own,
    status: (Object.keys(STATUSES) as Status[]).find((status) => statuses.has(status)) ?? "done",
    segments: segmentsIn(below),
    from: below.reduce((first, { from }) => Math.min(first, from), Number.POSITIVE_INFINITY),
    to: below.reduce((last, { to }) => Math.max(last, to), 0),
    job: (below[0] as Line).job,
    below,
  };
}

/** The step that ended or blocks the job, or else the one that it waits for. `expected` is that of a mismatch. */
export function answerOf(root: Line, expected: string | undefined): Line {
  const { run } = root.job;
  if (run.state === "completed") return root;
  const steps = linesIn(root).filter(({ step, job }) => step && job === root.job);
  const named = (name: string | undefined) => steps.find(({ step }) => step?.name === name);
  const having = (status: Status) => steps.filter((line) => line.status === status);
  if (run.state === "dead") {
    // A failure that later steps followed was caught, and did not end the job.
    const lastStart = steps.reduce((last, { from }) => Math.max(last, from), 0);
    const ended = [...having("failed"), ...having("cancelled"), ...having("unfinished")];
    const failedUndo = steps.find(({ undo }) => undo?.state === "failed");
    // Clean-up steps can follow the step that a cancellation stopped. A race's loser is cancelled too.
    const stopped = ended.find(({ status, step }) => status !== "failed" && step?.branch === undefined);
    return failedUndo ?? named(run.cause) ?? ended.find(({ to }) => to >= lastStart) ?? stopped ?? root;
  }
  const waiting = having("waiting");
  const message = waiting.find(({ step }) => step?.kind === "wait");
  return named(expected) ?? having("retrying")[0] ?? message ?? having("running")[0] ?? waiting[0] ?? root;
}
