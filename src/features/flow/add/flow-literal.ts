/**
 * Flow definition types and child failure policies.
 *
 * Trees use BullMQ's format, and its four failure flags map to one policy. The default fails the parent, so that it
 * never waits forever.
 */

import type { BulkItems } from "../../../core/support/bulk-items.ts";
import { nearestName } from "../../../core/support/option-check.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import type { JobOptions } from "../../job/job-options.ts";
import type { IfDeclared } from "../../job/result-types.ts";

/**
 * How a child's failure affects its parent.
 *
 * - `fail-parent` (default): the parent dies immediately with the child's error.
 * - `ignore`: the parent waits for the other children and sees the error in `failures()`.
 * - `continue`: the parent runs immediately and sees the error in `failures()`.
 * - `remove`: the parent waits for the other children and keeps no record of this one.
 */
export type ChildPolicy = (typeof CHILD_POLICIES)[number];

/** All {@link ChildPolicy} values. */
export const CHILD_POLICIES = ["fail-parent", "ignore", "continue", "remove"] as const;

/** The queue and payload map of an untyped flow producer. */
export type AnyQueues = Record<string, Record<string, unknown>>;

/** Options for a job in a flow. */
export interface FlowJobOptions extends JobOptions {
  /** How this job's failure affects its parent. Default `fail-parent`. */
  readonly onFailure?: ChildPolicy;
  /**
   * In a tree, gives this job its parent's lane unless it has its own. It also applies to all descendants, unless they
   * set it to false. Default false.
   */
  readonly inheritLane?: boolean;
  /** BullMQ's name for `onFailure: "fail-parent"`. */
  readonly failParentOnFailure?: true;
  /** BullMQ's name for `onFailure: "ignore"`. */
  readonly ignoreDependencyOnFailure?: true;
  /** BullMQ's name for `onFailure: "continue"`. */
  readonly continueParentOnFailure?: true;
  /** BullMQ's name for `onFailure: "remove"`. */
  readonly removeDependencyOnFailure?: true;
}

/** The job's data, optional if its type allows that. */
export type DataPart<Data> = undefined extends Data ? { readonly data?: Data } : { readonly data: Data };

/** A graph node: a job and its queue name. */
export type FlowNodeLiteral<Queues = AnyQueues> = {
  [Queue in keyof Queues & string]: {
    [Name in keyof Queues[Queue] & string]: {
      readonly name: Name;
      readonly queueName: Queue;
      readonly opts?: FlowJobOptions;
    } & DataPart<Queues[Queue][Name]>;
  }[keyof Queues[Queue] & string];
}[keyof Queues & string];

declare const RESULT: unique symbol;

/** Exists only in types: lets `step.call` and `children.run` infer the result of a {@link DefinedJob}. */
export interface Returning<Result> {
  readonly [RESULT]?: () => Result;
}

/** A job from `definition.job()`. It is a node of a flow that also knows its definition and its result type. */
export interface DefinedJob<
  Result = unknown,
  Queue extends string = string,
  Name extends string = string,
  Data = unknown,
> {
  readonly queueName: Queue;
  readonly name: Name;
  readonly data: Data;
  readonly opts?: FlowJobOptions;
  readonly [RESULT]: () => Result;
}

/** A job and its children. */
export type FlowJob<Queues = AnyQueues> = FlowNodeLiteral<Queues> & {
  readonly children?: readonly FlowJob<Queues>[];
};

/** The data type of a queue's job if it declares a result, and otherwise `unknown`. */
export type FlowData<Queues, Queue, Name> = Queue extends keyof Queues
  ? Name extends keyof Queues[Queue]
    ? IfDeclared<Queues[Queue][Name], Queues[Queue][Name], unknown>
    : unknown
  : unknown;

/** A dependency: a node name, optionally with its own failure policy. */
export type FlowDependency<Key extends string = string> =
  Key | { readonly node: Key; readonly onFailure?: ChildPolicy };

/** A dependency graph. A job can have several parents. */
export interface FlowGraph<Queues = AnyQueues, Key extends string = string> {
  readonly nodes: { readonly [Name in Key]: FlowNodeLiteral<Queues> };
  /** Each node's dependencies. */
  readonly deps?: { readonly [Name in NoInfer<Key>]?: readonly FlowDependency<NoInfer<Key>>[] };
}

/** Jobs with at least one callback job. Each callback is triggered at most once. */
export interface FlowBatch<Queues = AnyQueues> {
  /** 0 to 10,000 jobs. Callbacks count toward the limit. */
  readonly jobs: BulkItems<FlowNodeLiteral<Queues>>;
  /** Runs when all jobs have finished, whatever their outcome. */
  readonly onComplete?: FlowNodeLiteral<Queues>;
  /** Runs when all jobs have succeeded. */
  readonly onSuccess?: FlowNodeLiteral<Queues>;
  /** Runs as soon as one job is dead. */
  readonly onDeath?: FlowNodeLiteral<Queues>;
}

/** All batch callback names. */
export const BATCH_CALLBACKS = ["onComplete", "onSuccess", "onDeath"] as const satisfies readonly (keyof FlowBatch)[];

/** A batch callback name. */
export type BatchCallback = (typeof BATCH_CALLBACKS)[number];

/** Maps BullMQ's flags to failure policies. */
const FLAGS = {
  failParentOnFailure: "fail-parent",
  ignoreDependencyOnFailure: "ignore",
  continueParentOnFailure: "continue",
  removeDependencyOnFailure: "remove",
} as const satisfies Partial<Record<keyof FlowJobOptions, ChildPolicy>>;

/** A job's failure policy, if any, and its other options. */
export interface SplitOptions {
  readonly options: JobOptions | undefined;
  readonly policy: ChildPolicy | undefined;
}

/**
 * Extracts the failure policy from job options.
 *
 * @throws EchoMQError `invalid_option` for unknown or conflicting policies, or an ambiguous `false` flag.
 */
export function splitOptions(opts: FlowJobOptions | undefined): SplitOptions {
  if (typeof opts !== "object" || opts === null) return { options: opts, policy: undefined };
  const { onFailure, failParentOnFailure, ignoreDependencyOnFailure, ...more } = opts;
  const { continueParentOnFailure, removeDependencyOnFailure, ...options } = more;
  const flags = { failParentOnFailure, ignoreDependencyOnFailure, continueParentOnFailure, removeDependencyOnFailure };
  let policy = onFailure === undefined ? undefined : checkedPolicy(onFailure);
  let isDenied = false;
  for (const [flag, word] of Object.entries(FLAGS) as [keyof typeof FLAGS, ChildPolicy][]) {
    const value: unknown = flags[flag];
    if (value === undefined) continue;
    if (typeof value !== "boolean") throw badPolicy(flag, `${flag} must be true, not ${quote(value)}`, value);
    if (!value) {
      isDenied ||= word === "fail-parent";
      continue;
    }
    if (policy !== undefined && policy !== word) {
      throw badPolicy(flag, `${flag} and onFailure ${quote(policy)} conflict: pass only onFailure`, value);
    }
    policy = word;
  }
  if (isDenied && (policy === undefined || policy === "fail-parent")) {
    const message = "failParentOnFailure: false is ambiguous: set onFailure to ignore, continue or remove";
    throw badPolicy("failParentOnFailure", message, false);
  }
  return { options, policy };
}

/** Throws `invalid_option` for an unknown policy. */
export function checkedPolicy(word: unknown): ChildPolicy {
  if ((CHILD_POLICIES as readonly unknown[]).includes(word)) return word as ChildPolicy;
  const nearest = typeof word === "string" ? nearestName(word, CHILD_POLICIES) : undefined;
  const advice = nearest === undefined ? `use one of ${CHILD_POLICIES.join(", ")}` : `did you mean ${nearest}?`;
  throw badPolicy("onFailure", `onFailure cannot be ${quote(word)}: ${advice}`, word);
}

function badPolicy(option: string, message: string, value: unknown): EchoMQError {
  return new EchoMQError("invalid_option", message, { details: { option, value } });
}
