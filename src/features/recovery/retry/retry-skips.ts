/**
 * Finds the dead jobs that a bulk retry must leave alone, because running them could go forward over work that has
 * been rolled back. A job without steps or a parent costs one read.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { textOf } from "../../../protocol/bytes.ts";
import { isValidId } from "../../../protocol/id.ts";
import { withdrawnIndexKey } from "../../../transition/store/keys.ts";
import { type JobPlace, keyOf, readEach, readFields } from "../../command/job-place.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { readChildrenIn } from "../../flow/read/child-pages.ts";
import { openChildren, placeOf } from "../../flow/read/flow-children.ts";
import { type CleanUpState, cleanUpOf } from "../../job/clean-up-state.ts";
import { readIntactJournal } from "../../steps/journal/intact-journal.ts";
import type { Journal } from "../../steps/journal/journal.ts";
import { FIELD } from "../../steps/journal/journal-fields.ts";
import { readOwnChildren, StepCommands } from "../../steps/journal/step-commands.ts";
import { applyRetry, hasFailedCleanUp, mayHaveRolledBack } from "../journal/retry-changes.ts";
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

interface Obstacle {
  readonly reason: RetrySkipReason;
  readonly job: JobPlace;
}

/** What matters about one job. */
interface Facts {
  readonly state: string | undefined;
  readonly reason?: RetrySkipReason | undefined;
  readonly cleanUp?: CleanUpState | undefined;
  readonly parent?: JobPlace | undefined;
  /** Its parent has given up on it. This counts only once the parent is gone, because a retry can revive that. */
  readonly isAbandoned?: boolean;
  /** The next job with its `jobId`. */
  readonly successor?: string | undefined;
  /** A user has cancelled it, but it is not dead yet. */
  readonly isWithdrawn?: boolean;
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
  readonly #facts = new Map<string, Promise<Facts>>();
  readonly #links = new Map<string, Promise<(string | undefined)[]>>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Checks a job, its calls and its parents. With `isParent`, also its required children. */
  async find(job: JobPlace, isParent: boolean): Promise<RetrySkip | undefined> {
    if ((await this.#read(job)).state !== "dead") return undefined;
    const found = (await this.#below(job, isParent, new Set())) ?? (await this.#above(job));
    return (
      found && { id: job.id, reason: found.reason, cause: keyOf(found.job) === keyOf(job) ? undefined : found.job }
    );
  }

  async #below(job: JobPlace, isParent: boolean, seen: Set<string>): Promise<Obstacle | undefined> {
    if (seen.has(keyOf(job))) return undefined;
    seen.add(keyOf(job));
    const { state, reason, cleanUp, calls = [], replaced = [] } = await this.#read(job);
    if (reason !== undefined) return { reason, job };
    if (state !== "dead" && state !== "awaiting_children") return undefined;
    const later = await this.#later(job);
    if (later !== undefined) return later;
    const children = isParent ? [...calls, ...(await requiredChildren(this.#engine, job))] : calls;
    const found = (await readEach(children, (child) => this.#below(child, true, seen))).find(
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
  ): Promise<Obstacle | undefined> {
    const unseen = jobs.filter((job) => !seen.has(keyOf(job)) && seen.add(keyOf(job)));
    const found = await readEach(unseen, async (job): Promise<Obstacle | undefined> => {
      const [state, withdrawn] = await readFields(this.#engine, job, "state", "withdrawn");
      if (state !== "dead" && state !== undefined) return undefined;
      const isMarked = withdrawn !== undefined;
      if (isMarked && after === 0) return { reason: "cancelled", job };
      if ((isMarked || state === undefined) && (await cancelledAt(this.#engine, job)) > after)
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
  async #above(job: JobPlace): Promise<Obstacle | undefined> {
    const seen = new Set([keyOf(job)]);
    let { parent, isAbandoned } = await this.#read(job);
    while (parent !== undefined && !seen.has(keyOf(parent))) {
      seen.add(keyOf(parent));
      const facts = await this.#read(parent);
      const isGone = facts.state === undefined;
      if (facts.isWithdrawn === true || (isGone && (await cancelledAt(this.#engine, parent)) > 0))
        return { reason: "cancelled", job: parent };
      if (isGone && isAbandoned === true) return { reason: "rolled_back", job: parent };
      const hasReacted = facts.cleanUp !== undefined || facts.caught?.some((child) => seen.has(keyOf(child)));
      const reason = facts.reason ?? (hasReacted === true ? "rolled_back" : undefined);
      if (reason !== undefined) return { reason, job: parent };
      if (facts.state !== "dead") return undefined;
      const later = await this.#later(parent);
      if (later !== undefined) return later;
      ({ parent, isAbandoned } = facts);
    }
    return undefined;
  }

  /** A cancellation by `jobId` marks only the latest job, but is meant for the earlier ones too. */
  async #later(first: JobPlace): Promise<Obstacle | undefined> {
    const seen = new Set<string>();
    let { successor = "" } = await this.#read(first);
    while (isValidId(successor) && !seen.has(successor)) {
      seen.add(successor);
      const job = { id: successor, queueName: first.queueName };
      const link = this.#links.get(keyOf(job)) ?? readFields(this.#engine, job, "successor", "withdrawn");
      this.#links.set(keyOf(job), link);
      const [next = "", withdrawn] = await link;
      if (withdrawn !== undefined) return { reason: "cancelled", job };
      successor = next;
    }
    return undefined;
  }

  #read(job: JobPlace): Promise<Facts> {
    const facts = this.#facts.get(keyOf(job)) ?? readFacts(this.#engine, job);
    this.#facts.set(keyOf(job), facts);
    return facts;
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

const FIELDS = ["state", "steps", "cancel", "clean_up", "parent", "parent_queue", "withdrawn", "successor"];

async function readFacts(engine: Engine, job: JobPlace): Promise<Facts> {
  const [abandoned, ...fields] = await readFields(engine, job, "abandoned", ...FIELDS);
  const [state, steps = "messages", cancel, cleanUpField, parentId = "", parentQueue = "", withdrawn, successor] =
    fields;
  const cleanUp = cleanUpOf(state, cleanUpField);
  if (state !== "dead") {
    const caught = steps === "messages" ? [] : await unwantedChildren(engine, job, state);
    return { state, cleanUp, caught, isWithdrawn: withdrawn !== undefined && (cancel ?? cleanUp) !== undefined };
  }
  if (cleanUp === "failed") return { state, reason: "clean_up_failed" };
  if (withdrawn !== undefined || (cancel !== undefined && steps !== "messages")) return { state, reason: "cancelled" };
  const parent = isValidId(parentId) ? { id: parentId, queueName: textOf(parentQueue) || job.queueName } : undefined;
  const journal = steps === "messages" ? undefined : await readIntactJournal(engine, job);
  const facts = { state, parent, successor, isAbandoned: abandoned !== undefined };
  if (journal === undefined) return facts;
  if (hasFailedCleanUp(journal)) return { state, reason: "clean_up_failed" };
  if (journal.fields.has(FIELD.rejected)) return { state, reason: "rejected" };
  if (mayHaveRolledBack(journal)) return { state, reason: "rolled_back" };
  return { ...facts, cleanUp, ...childrenAfterRetry(journal) };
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
    replaced: supersededChildren(before, journal.entries).map(({ id, substituteId, queueName }) => ({
      id: substituteId ?? id,
      queueName,
    })),
    caught: childrenIn(journal, "failed"),
  };
}

/** When a user cancelled a parent or child, or 0 if its queue does not remember that. */
async function cancelledAt(engine: Engine, { id, queueName }: JobPlace): Promise<number> {
  return Number(await engine.command(["ZSCORE", withdrawnIndexKey(new QueueKeys(queueName).base), id]));
}

/** Reads which cancellations of its children a workflow's latest retry has left in force. */
export async function readCancellations(engine: Engine, job: JobPlace): Promise<Cancellations> {
  // Earlier releases store no time, and their retries override every cancellation.
  const [after = "Infinity"] = await new StepCommands(engine, job).readFields([FIELD.overrides]);
  return {
    isBulk: after === "0",
    find: async (jobs) => (await new RetrySkips(engine).cancelledAmong(jobs, Number(after)))?.job,
  };
}
