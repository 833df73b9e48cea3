/**
 * A program is plain JSON: steps that call the public API. The shrinker may delete any step, list item or option, so
 * every part must make sense without the others.
 */

import type { FolderPlan } from "./folder/folder-plan.ts";
import type { Freezing, OwnFreeze } from "./freezes.ts";

export type Options = Record<string, unknown>;

/** Programs use two queues, so that flows cross queues and, on a cluster, nodes. */
export const QUEUES = ["a", "b"] as const;

export type QueueName = (typeof QUEUES)[number];

/** Every queue has handlers for these job names. */
export const JOB_NAMES = ["plain", "special", "blocking"] as const;

/** What a handler does instead of succeeding, while its fencing token is at most `times`. */
export interface Misstep {
  readonly does:
    | "fail"
    | "give up"
    | "snooze"
    | "give back"
    | "rate limit"
    | "lane back-off"
    | "retry after"
    | "wait in seconds"
    | "hang";
  readonly times: number;
  readonly ms?: number;
}

export interface JobSpec {
  /** Unique in the program. It travels in the job's data. */
  readonly label: string;
  readonly queue: QueueName;
  readonly name?: string;
  readonly opts?: Options;
  /** How long the handler works. */
  readonly ms?: number;
  readonly misstep?: Misstep;
  /** The handler blocks its process in each run. */
  readonly freeze?: OwnFreeze;
  /** The handler saves its data with `job.updateData`. */
  readonly checkpoints?: boolean;
  /** The handler writes three chunks of output, and awaits them only in some runs. */
  readonly writes?: boolean;
  /** The handler works under a permit of the program's limiter, optionally of one key's copy. */
  readonly permit?: { readonly key?: string; readonly cost?: number };
  /** Dots that make the data large. The handler reports any other character. */
  readonly filler?: string;
  /** The data violates the queue's schema. */
  readonly isInvalid?: boolean;
  /** Children that are added with the job. */
  readonly children?: readonly JobSpec[];
  /** Children that the handler adds and waits for, and the options of that wait. */
  readonly spawns?: readonly JobSpec[];
  readonly wait?: Options;
  /** The handler ends with durable steps: a function that first fails `failures` times, a sleep and two waits. */
  readonly workflow?: {
    readonly failures: number;
    readonly run: Options;
    /** The size of an earlier step's result. */
    readonly paddingBytes?: number;
    /** The size of the result of the step `large`, which the handler checks. With `hasHook`, it has an undo. */
    readonly resultBytes?: number;
    /** How long that step takes, so that a store can fill up between its start and its result. */
    readonly largeMs?: number;
    /** It begins with `step.onFailure`. */
    readonly hasHook?: boolean;
    /** One of its functions snoozes, and another loses a race. */
    readonly isInterrupted?: boolean;
    /** One of its steps returns bytes, a getter and an array's property, and the handler reads them in each run. */
    readonly isLossy?: boolean;
    /** The `runs` that follow its first one wait for `ms` before their steps. */
    readonly slowReplay?: { readonly runs: number; readonly ms: number };
    /** Its first run hangs after a step for `ms`, or until it is aborted, while a timer reads its children. */
    readonly poll?: {
      readonly read: "pending" | "results" | "failures";
      readonly everyMs: number;
      readonly ms: number;
    };
    readonly sleepMs: number;
    readonly wait: Options;
  };
  /** In a graph, the labels that this job depends on. */
  readonly needs?: readonly string[];
  /** In a batch, the callback that this job is. */
  readonly callback?: "onComplete" | "onSuccess" | "onDeath";
}

export interface AddStep {
  readonly do: "add" | "addBulk" | "addAndWait" | "flow" | "chain" | "graph" | "batch" | "send";
  readonly jobs: readonly JobSpec[];
  /** `send` sends one message after each of these pauses, with the job's label as its `jobId`. */
  readonly gapsMs?: readonly number[];
  /** With this, each message is followed by a redelivery of the first. */
  readonly keyTtl?: "1d";
  /** The timeout of `addAndWait`. By default it outlasts the program. */
  readonly waitMs?: number;
}

/** Creates a scheduler whose ID is the label of its template. */
export interface ScheduleStep {
  readonly do: "schedule";
  readonly repeat: Options;
  readonly template: JobSpec;
}

/** Starts a worker in a simulated process of its own. */
export interface WorkerStep {
  readonly do: "work";
  readonly worker: string;
  readonly queue: QueueName;
  readonly isBatch?: boolean;
  /** The job names that it handles. Default: one handler for all. */
  readonly names?: readonly string[];
  readonly options?: Options;
  /** Replaces some of the program's `declaredLimits` in this worker's definition. */
  readonly limits?: Options;
}

/** Calls a method. In `args`, `"$id"` stands for the picked job's ID and `"$place"` for `{ id, queueName }`. */
export interface CallStep {
  readonly do: "call";
  readonly queue: QueueName;
  /** The receiver is the queue, unless one of these three is set. */
  readonly lane?: string;
  readonly worker?: string;
  readonly isOnFlows?: boolean;
  readonly method: string;
  readonly args?: readonly unknown[];
  /** Picks one of the jobs that are in these states. The call is skipped if there is none. */
  readonly pick?: { readonly states: string; readonly nth: number };
}

/** Strikes a worker's process, or the caller's, once it has sent `afterCalls` more commands. */
export interface FaultStep {
  readonly do: "crash" | "lose reply";
  readonly worker?: string;
  readonly afterCalls: number;
  /** Turns a crash into a signal that nothing handles, and gives the worker's jobs this long. */
  readonly finishMs?: number;
}

type FreezeStep = Omit<FaultStep, "do"> & { readonly do: "freeze"; readonly forMs: number };

/** Two processes append this many records each to one stream. */
export interface AppendStep {
  readonly do: "append";
  readonly count: number;
}

export type Action = AddStep | ScheduleStep | WorkerStep | CallStep | FaultStep | FreezeStep | AppendStep;

export type Step = Action & {
  /** The pause before this step. Steps do not wait for each other. */
  readonly afterMs?: number;
  /** The features that shaped this step. */
  readonly features?: readonly string[];
};

export interface Program {
  readonly seed: number;
  /** All durations are multiples of this. */
  readonly unitMs: number;
  /** Options of both queues. `schemas: true` stands for a schema that rejects invalid jobs. */
  readonly queueOptions?: Options;
  /**
   * The caller's queues come from definitions, which derive each job's lane from its data. So do the workers that
   * handle all jobs in their own thread.
   */
  readonly isDefined?: boolean;
  /** Whether the lane function of those workers also has a lane for the jobs that the caller adds without one. */
  readonly movesJobs?: boolean;
  /** The `limits` in the definitions of those workers. */
  readonly declaredLimits?: Options;
  /** Whether the caller passes each `delay` as the `Date` at which it ends. Schedulers and handlers keep durations. */
  readonly hasDateDelays?: boolean;
  /** Options of the limiter that all workers share. Sandboxes run without it. */
  readonly limiter?: Options;
  /** Options of a pool that all workers with a `weight` share. */
  readonly pool?: Options;
  /** How long replies take to reach a process. */
  readonly latencyMs?: number;
  /** The features that shaped the two settings above. */
  readonly features?: readonly string[];
  readonly freezing?: Freezing;
  readonly folder?: FolderPlan;
  /** These finish, in order, before the first step. */
  readonly setup: readonly Step[];
  readonly steps: readonly Step[];
}

/** The jobs of a step, with all their descendants. */
export function jobsOf(step: Action): JobSpec[] {
  const roots = "jobs" in step ? step.jobs : "template" in step ? [step.template] : [];
  return roots.flatMap(withDescendants);
}

export function withDescendants(job: JobSpec): JobSpec[] {
  return [job, ...[...(job.children ?? []), ...(job.spawns ?? [])].flatMap(withDescendants)];
}

/** One line per step, for failure messages. */
export function programText({ setup, steps, ...settings }: Program): string {
  const line = (part: object) =>
    JSON.stringify(part, (key, value: unknown) => (key === "features" ? undefined : value));
  const list = (parts: readonly Step[]) => parts.map((part) => `\n  ${line(part)}`).join(",");
  return `${line(settings).slice(0, -1)},\n"setup":[${list(setup)}],\n"steps":[${list(steps)}]}`;
}

/** Whether a worker of a defined program is given the definition. The others take the queue's name. */
export function takesDefinition({ names, options = {} }: Partial<WorkerStep>): boolean {
  return names === undefined && !("sandbox" in options || "workflows" in options);
}

/** The attempts of a job for which nothing sets them, by name and with a definition. */
export const ATTEMPTS_DEFAULT = 10;

/** Whether a program's definitions have a lane function. With one, they would refuse limits by name. */
export function derivesLanes({ isDefined, setup }: Program): boolean {
  return isDefined === true && !JSON.stringify(setup).includes('"names"');
}
