/** What handlers, workers and the operator saw while a program ran. */

import type { FreezeReport } from "../guarantees/freezes.ts";
import type { Action, Message, Retry, Version } from "./program.ts";
import { inline } from "./program-text.ts";

/** `error` is the error's code, and `cause` has the name, code and message of its cause. */
export type Outcome = { readonly value: unknown } | { readonly error: string; readonly cause?: string };

/** What the store has for a step. Only programs with failovers record it. */
export interface Stored {
  readonly state: string;
  readonly result: string | undefined;
}

/** A job after a round. */
export interface Sighting {
  readonly id: string;
  readonly state: string;
  readonly result?: unknown;
  readonly deathReason?: string | undefined;
  /** Cancelled by a call, and not by its deadline. */
  readonly isCancelled?: true;
  readonly lastError?: string | undefined;
  readonly cleanUp?: string | undefined;
  readonly blocked?: { readonly reason: string; readonly expected?: string | undefined };
  readonly logs?: readonly string[];
}

/** One call of the handler is a run, and one call of a step's function or of an undo is an execution. */
export type Report =
  | {
      readonly type: "run";
      readonly run: string;
      readonly job: string;
      readonly worker: string;
      readonly version: Version;
      readonly attempt: number;
      readonly stalled: number;
      /** How often the job has restarted. */
      readonly generation: number;
      /** The job and the step that added a child. */
      readonly origin?: Origin | undefined;
    }
  | {
      readonly type: "version";
      readonly run: string;
      readonly declared: number;
      /** What `step.version` returned. */
      readonly startedOn: number;
      readonly follows: Version;
    }
  /** The worker's latest run of the job has ended without effect. */
  | {
      readonly type: "blocked";
      readonly job: string;
      readonly worker: string;
      readonly reason: string;
      readonly text: string;
      readonly ends?: { readonly run: string; readonly version: Version; readonly attempt: number } | undefined;
    }
  /** Repaired code has called `step.has(asked)`, to decide whether it takes `step`. */
  | {
      readonly type: "guard";
      readonly run: string;
      readonly step: string;
      readonly asked: string;
      readonly isStored: boolean;
      readonly isTaken: boolean;
    }
  /** The operator has deleted a completed child, as its retention would, just before stalled commands arrive. */
  | { readonly type: "removed"; readonly job: string }
  /** `step.add` or `step.send` has returned, in a replay too. */
  | { readonly type: "emitted"; readonly source: string; readonly result: string }
  /** What has arrived from those steps in this round. The result is the job's ID, or `sent`. */
  | { readonly type: "arrived"; readonly source: string; readonly result: string }
  /** The handler passes `value` to `step.reply` for the message of that call. Each value is unique. */
  | { readonly type: "replying"; readonly call: number; readonly value: string }
  /** That step has returned, in a replay too. */
  | { readonly type: "replied"; readonly call: number }
  /** What `queue.ask` has returned or thrown, and the workflow's state afterwards. `isLast`: the round was over. */
  | {
      readonly type: "answer";
      readonly call: number;
      readonly outcome: Outcome;
      readonly state: string;
      readonly isLast: boolean;
    }
  | { readonly type: "start"; readonly worker: string; readonly version: Version }
  | { readonly type: "closing"; readonly worker: string }
  | { readonly type: "ask"; readonly run: string; readonly step: string }
  | {
      readonly type: "got";
      readonly run: string;
      readonly step: string;
      readonly outcome: Outcome;
      readonly stored?: Stored;
      /** The code with which the handler's signal had aborted. */
      readonly abort?: string | undefined;
    }
  | { readonly type: "note"; readonly run: string; readonly step: string; readonly isReplaying?: boolean | undefined }
  | { readonly type: "end"; readonly run: string; readonly outcome: Outcome }
  | { readonly type: "suspend"; readonly run: string }
  | {
      readonly type: "begin";
      readonly run: string;
      readonly step: string;
      readonly execution: string;
      readonly key: string;
      readonly stored?: Stored;
      readonly undoes?: { readonly key: string; readonly result: unknown } | undefined;
    }
  | {
      readonly type: "finish";
      readonly execution: string;
      readonly outcome: Outcome;
      readonly abort?: string | undefined;
    }
  | { readonly type: "finished"; readonly job: string }
  | { readonly type: "progress"; readonly job: string; readonly line: string }
  | { readonly type: "warning"; readonly text: string }
  | { readonly type: "lease lost"; readonly job: string; readonly worker: string }
  | FreezeReport
  /** A run, an execution or an ask has timed out, `afterMs` after it began. Only programs with freezes record that. */
  | {
      readonly type: "timeout";
      readonly of: string;
      readonly process: string;
      readonly afterMs: number;
      readonly timeoutMs: number;
    }
  /** `cut` is a shutdown that reached its deadline. */
  | { readonly type: "exit"; readonly worker: string; readonly how: "crash" | "cut" | "closed" }
  | {
      readonly type: "round";
      readonly job: string;
      readonly retry?: Retry | undefined;
      readonly fromStep?: string | undefined;
    }
  | { readonly type: "action"; readonly action: Action }
  | {
      readonly type: "call";
      readonly call: number;
      readonly method: "send" | "cancel" | "force" | "drain" | "retry" | "promote" | "fromStep";
      readonly job: string;
      readonly message?: Message;
      /** The cancellation stands for the job's deadline, and no user has asked for it. */
      readonly isDeadline?: true;
    }
  /** `isRepeated` means that an earlier try got no reply, and may have had its effect. */
  | { readonly type: "reply"; readonly call: number; readonly reply: unknown; readonly isRepeated: boolean }
  | { readonly type: "rest"; readonly jobs: readonly Sighting[] };

export interface Origin {
  readonly job: string;
  readonly generation: number;
  readonly step: string;
}

export type Event = Report & { readonly at: number };

export interface History {
  readonly events: readonly Event[];
  /** Whether time is virtual and calls take a known time. */
  readonly hasExactTiming: boolean;
  /** Whether the program ran through outages. */
  readonly isDisrupted: boolean;
}

/** Histories of large programs lose their middle. */
const LINES_MAX = 400;

export function historyText({ events }: History): string {
  const lines = events.map(({ at, type, ...rest }) => {
    const details = Object.entries(rest).filter(([, value]) => value !== undefined);
    const text = details.map(([name, value]) =>
      typeof value === "string" ? `${name}=${value}` : `${name}=${inline(value)}`,
    );
    return `${String(Math.round(at - events[0]!.at)).padStart(7)} ${type} ${text.join(" ")}`;
  });
  if (lines.length > LINES_MAX) lines.splice(LINES_MAX / 2, lines.length - LINES_MAX, "...");
  return lines.join("\n");
}
