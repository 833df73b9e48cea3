/**
 * Finds the dead jobs that a bulk retry must leave alone, because running them could go forward over work that has
 * been rolled back. `decideRetry` judges each job, and this file asks it for the relatives too. A job without steps or
 * a parent costs one read.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { textOf } from "../../../protocol/bytes.ts";
import { isValidId } from "../../../protocol/id.ts";
import { type JobPlace, keyOf, readEach } from "../../command/job-place.ts";
import { readChildrenIn } from "../../flow/read/child-pages.ts";
import { openChildren, placeOf } from "../../flow/read/flow-children.ts";
import { readIntactJournal } from "../../steps/journal/intact-journal.ts";
import type { Journal } from "../../steps/journal/journal.ts";
import { FIELD } from "../../steps/journal/journal-fields.ts";
import { readOwnChildren, StepCommands } from "../../steps/journal/step-commands.ts";
import { decideRetry } from "../decide-retry.ts";
import { type JobMarks, readMarks, readUserCancelledAt } from "../job-marks.ts";
import { applyRetry } from "../journal/retry-changes.ts";
import { abandonedCalls } from "./abandoned-calls.ts";
import type { Cancellations } from "./retry-children.ts";
import { childrenIn } from "./retry-effects.ts";
import { isRequired } from "./retry-plan.ts";
import { supersededChildren } from "./superseded-children.ts";

/**
 * Why a bulk retry skips a job.
 *
 * - `cancelled`: it was cancelled, before or after its death, or it is a workflow that missed its deadline.
 * - `clean_up_failed`: its clean-up failed.
 * - `rolled_back`: its handler ran further steps between a failure and its end, which may have undone earlier work.
 *   Or its parent has given up on it.
 * - `rejected`: its versioned handler threw `UnrecoverableError`, and its steps were undone.
 * - `out_of_order`: `send` has added it, and it could handle its messages after later ones of its `jobId`.
 * - `mailbox_full`: the messages to redeliver do not fit into its mailbox.
 */
export type RetrySkipReason =
  | "cancelled"
  | "clean_up_failed"
  | "rolled_back"
  | "rejected"
  | "out_of_order"
  | "mailbox_full";

/** A dead job that a bulk retry has skipped. You can still retry it on its own. */
export interface RetrySkip {
  readonly id: string;
  readonly reason: RetrySkipReason;
  /** The job that the reason describes, if it is another: a child, a parent or a later job with its `jobId`. */
  readonly cause: { readonly id: string; readonly queueName: string } | undefined;
}

/** The job that keeps a bulk retry from going ahead. */
interface SkipCause {
  readonly reason: RetrySkipReason;
  readonly job: JobPlace;
}

/** A job as a member of its flow. */
interface Member {
  readonly marks: JobMarks;
  /** Why a bulk retry skips it for its own sake. The fields below are absent then. */
  readonly reason?: RetrySkipReason | undefined;
  readonly parent?: JobPlace | undefined;
  /** The next job with its `jobId`. */
  readonly successor?: string | undefined;
  /** The children of the calls that its retry would reopen. */
  readonly calls?: readonly JobPlace[];
  /** The children of the calls that its retry would redo with new ones. */
  readonly replaced?: readonly JobPlace[];
  /** The children whose failure its handler has reacted to or, if it is not dead, is about to. */
  readonly caught?: readonly JobPlace[];
}

/** Checks one batch of jobs. It reads each job once, so do not keep it across retries. */
export class RetrySkips {
  readonly #engine: Engine;
  readonly #members = new Map<string, Promise<Member>>();
  readonly #links = new Map<string, Promise<JobMarks & { successor: string | undefined }>>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Checks a job, its calls and its parents. With `isParent`, also its required children. */
  async find(job: JobPlace, isParent: boolean): Promise<RetrySkip | undefined> {
    if ((await this.#read(job)).marks.state !== "dead") return undefined;
    const found = (await this.#findInDescendants(job, isParent, new Set())) ?? (await this.#findInAncestors(job));
    return (
      found && { id: job.id, reason: found.reason, cause: keyOf(found.job) === keyOf(job) ? undefined : found.job }
    );
  }

  async #findInDescendants(job: JobPlace, isParent: boolean, seen: Set<string>): Promise<SkipCause | undefined> {
    if (seen.has(keyOf(job))) return undefined;
    seen.add(keyOf(job));
    const { marks, reason, calls = [], replaced = [] } = await this.#read(job);
    const { state, cleanUp } = marks;
    if (reason !== undefined) return { reason, job };
    if (state !== "dead" && state !== "awaiting_children") return undefined;
    const later = await this.#findInSuccessors(job);
    if (later !== undefined) return later;
    const children = isParent ? [...calls, ...(await requiredChildren(this.#engine, job))] : calls;
    const found = (await readEach(children, (child) => this.#findInDescendants(child, true, seen))).find(
      (each) => each !== undefined,
    );
    // A retry adds the missing child of a call again, and after a clean-up any missing child.
    return found ?? (await this.cancelledAmong([...replaced, ...(cleanUp === undefined ? calls : children)]));
  }

  /**
   * Finds a user's cancellation, later than the time `after`, of these dead or deleted jobs or below them. A refunded
   * order gets a new shipment job when it is retried, so the old job's other obstacles do not matter. The new one must
   * not do what was cancelled, though.
   */
  async cancelledAmong(
    jobs: readonly JobPlace[],
    after = 0,
    seen: Set<string> = new Set(),
  ): Promise<SkipCause | undefined> {
    const unseen = jobs.filter((job) => !seen.has(keyOf(job)) && seen.add(keyOf(job)));
    const found = await readEach(unseen, async (job): Promise<SkipCause | undefined> => {
      const { state, userReason } = await readMarks(this.#engine, job);
      if (state !== "dead" && state !== undefined) return undefined;
      const isMarked = userReason !== undefined;
      if (isMarked && after === 0) return { reason: "cancelled", job };
      if ((isMarked || state === undefined) && (await readUserCancelledAt(this.#engine, job)) > after)
        return { reason: "cancelled", job };
      if (state === undefined) return undefined;
      const { calls = [], replaced = [] } = await this.#read(job);
      return await this.cancelledAmong(
        [...calls, ...replaced, ...(await requiredChildren(this.#engine, job))],
        after,
        seen,
      );
    });
    return found.find((each) => each !== undefined);
  }

  /** A child's work must not happen once its parent has given back what came before it. */
  async #findInAncestors(job: JobPlace): Promise<SkipCause | undefined> {
    const seen = new Set([keyOf(job)]);
    let child = await this.#read(job);
    while (child.parent !== undefined && !seen.has(keyOf(child.parent))) {
      const { parent } = child;
      seen.add(keyOf(parent));
      const member = await this.#read(parent);
      const reason = await this.#reasonOfParent(parent, member, child.marks, seen);
      if (reason !== undefined) return { reason, job: parent };
      if (member.marks.state !== "dead") return undefined;
      const later = await this.#findInSuccessors(parent);
      if (later !== undefined) return later;
      child = member;
    }
    return undefined;
  }

  /** `line` holds the keys of the jobs from the retried one up to this parent. */
  async #reasonOfParent(
    parent: JobPlace,
    { marks, reason, caught = [] }: Member,
    child: JobMarks,
    line: ReadonlySet<string>,
  ): Promise<RetrySkipReason | undefined> {
    if (reason !== undefined) return reason;
    if (marks.status === "gone") {
      if ((await readUserCancelledAt(this.#engine, parent)) > 0) return "cancelled";
      // While the parent exists, its own retry can want the child again.
      return child.isAbandoned ? "rolled_back" : undefined;
    }
    if (marks.userReason !== undefined && (marks.stopReason ?? marks.cleanUp) !== undefined) return "cancelled";
    return marks.cleanUp !== undefined || caught.some((each) => line.has(keyOf(each))) ? "rolled_back" : undefined;
  }

  /** A cancellation by `jobId` marks only the latest job, but is meant for the earlier ones too. */
  async #findInSuccessors(first: JobPlace): Promise<SkipCause | undefined> {
    const seen = new Set<string>();
    let { successor = "" } = await this.#read(first);
    while (isValidId(successor) && !seen.has(successor)) {
      seen.add(successor);
      const job = { id: successor, queueName: first.queueName };
      const link = this.#links.get(keyOf(job)) ?? readMarks(this.#engine, job, "successor");
      this.#links.set(keyOf(job), link);
      const { successor: next = "", userReason } = await link;
      if (userReason !== undefined) return { reason: "cancelled", job };
      successor = next;
    }
    return undefined;
  }

  #read(job: JobPlace): Promise<Member> {
    const member = this.#members.get(keyOf(job)) ?? readMember(this.#engine, job);
    this.#members.set(keyOf(job), member);
    return member;
  }
}

/** The required children of a job that have not completed. */
export async function requiredChildren(engine: Engine, job: JobPlace): Promise<JobPlace[]> {
  if ((await openChildren(engine, job.queueName, job.id)) === 0) return [];
  return (await readChildrenIn(engine, job, "open", "failed")).filter(isRequired).map(placeOf);
}

/** The children that must not run now, of a workflow that is not dead. */
async function unwantedChildren(engine: Engine, job: JobPlace, state: string | undefined): Promise<JobPlace[]> {
  const journal = await readIntactJournal(engine, job);
  if (journal === undefined) return [];
  const calls = abandonedCalls(journal, state === "completed");
  // After a retry that redoes its steps, it retries the children of `context.children` itself when it reaches them.
  const isRedoing = journal.fields.has(FIELD.baseEpoch) && state !== "awaiting_children";
  return isRedoing ? [...calls, ...(await readOwnChildren(engine, job, "open")).map(placeOf)] : calls;
}

async function readMember(engine: Engine, job: JobPlace): Promise<Member> {
  const marks = await readMarks(engine, job, "parent", "parent_queue", "successor");
  const { state, status, hasSteps, parent: id = "", parent_queue: queue = "", successor } = marks;
  if (state !== "dead") return { marks, caught: hasSteps ? await unwantedChildren(engine, job, state) : [] };
  const needsJournal = hasSteps && (status === "failed" || status === "undone");
  const journal = needsJournal ? await readIntactJournal(engine, job) : undefined;
  const decision = decideRetry({ marks, isBlocked: false, journal }, "bulk");
  if (decision.action === "skip") return { marks, reason: decision.reason };
  const parent = isValidId(id) ? { id, queueName: textOf(queue) || job.queueName } : undefined;
  return { marks, parent, successor, ...(journal && childrenAfterRetry(journal)) };
}

/** Predicts which children of its calls a dead job's retry waits for again, replaces, or leaves as caught failures. */
export function childrenAfterRetry(stored: Journal): Record<"calls" | "replaced" | "caught", JobPlace[]> {
  const journal = {
    ...stored,
    entries: new Map(stored.entries),
    fields: new Map(stored.fields).set(FIELD.retry, "dead"),
  };
  const before = new Map([...stored.entries].filter(([, { state }]) => state !== "completed"));
  applyRetry(journal);
  return {
    calls: childrenIn(journal, "waiting"),
    replaced: supersededChildren(before, journal.entries).map(placeOf),
    caught: childrenIn(journal, "failed"),
  };
}

/** Reads which cancellations of its children a workflow's latest retry has left in force. */
export async function readCancellations(engine: Engine, job: JobPlace): Promise<Cancellations> {
  const { overridesChildren: until } = await new StepCommands(engine, job).readCancelMarks();
  return {
    isBulk: until === "none",
    find: async (jobs) => (await new RetrySkips(engine).cancelledAmong(jobs, until === "none" ? 0 : until))?.job,
  };
}
