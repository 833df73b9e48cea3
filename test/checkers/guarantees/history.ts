/** What handlers and callers saw while a program ran. The player writes it, and the oracle reads nothing else. */

import type { DiagnosticsMessages } from "../../../src/index.ts";
import type { FolderReport } from "./folder/folder-plan.ts";
import type { FreezeReport } from "./freezes.ts";
import type { Options, Step } from "./program.ts";

/** How a handler ended. `trouble` is an EchoMQ error that one of its own calls threw. */
export type Outcome = "returned" | "threw" | "postponed" | "suspended" | "aborted" | "trouble";

export interface StartEvent {
  readonly type: "start";
  /** Identifies this run in later events. */
  readonly run: string;
  readonly worker: string;
  readonly queue: string;
  readonly id: string;
  readonly token: number;
  readonly label: string;
  /** Identifies the piece of work: the label, with the occurrence or the spawning parent if there is one. */
  readonly work: string;
  readonly name: string;
  readonly lane: string | undefined;
  readonly failures: number;
  readonly stalled: number;
  readonly isInvalid: boolean;
}

export interface CallEvent {
  readonly type: "call";
  readonly call: number;
  readonly step: Step;
  /** The picked job, and the state in which it was listed. */
  readonly id?: string | undefined;
  readonly state?: string | undefined;
  readonly label?: string | undefined;
}

export interface ReplyEvent {
  readonly type: "reply";
  readonly call: number;
  readonly result?: unknown;
  readonly error?: { readonly code: string; readonly message: string; readonly details: Options };
}

/** An add named this ID for the job. `call` is absent if a handler added it. */
export interface StoredEvent {
  readonly type: "stored";
  readonly label: string;
  readonly id: string;
  readonly outcome: string;
  readonly call?: number;
}

/** A job as `getJob` or a search shows it. */
export interface Sighting {
  readonly id: string;
  readonly queue: string;
  readonly state: string;
  readonly label?: string | undefined;
  readonly failures?: number | undefined;
  readonly deathReason?: string | undefined;
  /** Its `data` cannot be read, or an attempt has ended with the `error` `folder_damaged`. */
  readonly damage?: "data" | "error";
  /** Those of its tags by which a search finds it. */
  readonly foundBy?: readonly string[];
  /** For a job that has not finished, its stored fields, which usually show why. */
  readonly stored?: string;
}

export type StepMessage = DiagnosticsMessages["emq:step:end"];

export type Report =
  | StartEvent
  | CallEvent
  | { readonly type: "polled"; readonly run: string; readonly ms: number }
  | ReplyEvent
  | StoredEvent
  | FreezeReport
  | FolderReport
  | { readonly type: "permit" | "release"; readonly run: string; readonly key: string }
  /** A durable step's function started, or the handler received a step's value. */
  | { readonly type: "step ran"; readonly run: string; readonly step: string; readonly key: string }
  | { readonly type: "step value"; readonly run: string; readonly step: string; readonly value: string }
  /** A step's function or an undo has ended, and what `emq:step:end` must say of it. */
  | ({ readonly type: "step ended"; readonly run: string } & Pick<StepMessage, "step" | "isUndo" | "outcome">)
  | ({ readonly type: "step published" } & StepMessage)
  | { readonly type: "wrong value"; readonly run: string; readonly of: "payload" | "step result" }
  | { readonly type: "clean-up"; readonly run: string; readonly of: "undo" | "failure hook" }
  | { readonly type: "abort"; readonly run: string; readonly code: string }
  | { readonly type: "end"; readonly run: string; readonly outcome: Outcome; readonly code?: string | undefined }
  /** The IDs of the children whose results the handler received. */
  | { readonly type: "results"; readonly run: string; readonly of: "children" | "spawns"; readonly ids: string[] }
  /** `health().stuck`, read while an aborted handler was still running after `stopGrace`. */
  | { readonly type: "health"; readonly run: string; readonly stuck: number }
  | { readonly type: "completed" | "lease-lost"; readonly worker: string; readonly id: string }
  | { readonly type: "dead"; readonly worker: string; readonly id: string; readonly reason: string }
  /** A retry has warned that it runs `count` jobs without their parent. It names only the first few. */
  | { readonly type: "retried without parent"; readonly ids: readonly string[]; readonly count: number }
  /** The caller adds the `details.flow` of this call's error. */
  | { readonly type: "flow resumed"; readonly call: number }
  /** A producer has warned that a queue's workers run without the declared limits. */
  | { readonly type: "limits missing"; readonly queue: string }
  /** A worker's log line that has the secret of a handler's error. */
  | { readonly type: "leak"; readonly worker: string; readonly line: string }
  /**
   * After a `signal`, the worker's runs count as cut off from a `crash` on, when it puts them back before its `exit`.
   */
  | { readonly type: "crash" | "signal" | "exit"; readonly worker: string }
  /** The `max` of a queue's rate once its workers have had time to review it, and what each of them declares. */
  | {
      readonly type: "rates";
      readonly queue: string;
      readonly stored?: number;
      readonly declared: (number | undefined)[];
    }
  | { readonly type: "fatal"; readonly worker: string; readonly message: string }
  /** The queue's unfinished jobs, right after a call that should have deleted some. */
  | { readonly type: "listing"; readonly call: number; readonly jobs: readonly Sighting[] }
  /** All jobs, once the queues are idle or the player has given up waiting. */
  | { readonly type: "final"; readonly jobs: readonly Sighting[] }
  /** The chunks that a watcher of a finished job has, after every reset. */
  | { readonly type: "output"; readonly id: string; readonly chunks: readonly string[]; readonly isCompleted: boolean }
  /** The keys and lanes that remain after all jobs and settings were removed. */
  | { readonly type: "leftovers"; readonly names: readonly string[] };

export type Event = Report & { readonly at: number };

export interface History {
  /** In the order in which they happened. */
  readonly events: readonly Event[];
  /** Under virtual time nothing is ever late, so the oracle can check deadlines. */
  readonly isVirtual: boolean;
  /** The servers or the network failed meanwhile. */
  readonly isDisrupted?: boolean;
}

/** One line per event, for failure messages. */
export function historyText({ events }: History): string {
  const first = events[0]?.at ?? 0;
  const lines = events.map(({ at, type, ...rest }) => {
    const fields = JSON.stringify(rest, (key, value: unknown) => {
      const isNoise = /^(?:features|afterMs|work|details|template)$/.test(key) || value === false;
      return isNoise || (key === "jobs" && type === "call") ? undefined : value;
    });
    return `${String(Math.round(at - first)).padStart(6)} ${type} ${fields.replaceAll('"', "")}`;
  });
  return lines.join("\n");
}
