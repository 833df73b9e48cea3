/**
 * Stores a flow, parents first, so that an interruption never leaves orphans.
 *
 * A parent with children in its own queue is stored atomically. Any other flow takes several calls, because its queues
 * may be on different cluster nodes. Each parent records all its children before any is stored, so it cannot start
 * early.
 *
 * Most of this file is about writing a flow again: after a lost reply, or when a failed add is repeated. The difficulty
 * is that a completed job is deleted. A child without a job hash may never have been stored, or may have finished, and
 * storing a finished one would run it twice. Only its parent can tell which, so a child is sent only while a parent
 * still waits for it.
 *
 * A generated ID that already exists is ambiguous too. It is either this flow's own job from an earlier try, or a
 * collision with an unrelated job, in which case the new job moves to another ID (flow-ids.ts).
 */

import { isOutage, isUncertain, partlySent } from "../../../core/engine/connection-errors.ts";
import type { Engine } from "../../../core/engine/engine.ts";
import { isRejectedFor, rejectionDetail } from "../../../core/engine/rejection-reason.ts";
import { FLOW_CALL_BYTES_MAX, FLOW_CALLS_AT_ONCE } from "../../../core/support/defaults.ts";
import { sleep } from "../../../core/support/sleep.ts";
import { unlessThrown } from "../../../core/support/unless-thrown.ts";
import { type Bytes, bytesOf, textOf } from "../../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { FLOW_CALL_CHILDREN_MAX } from "../../../protocol/shared-values.ts";
import {
  ADMIT_LETTER_COST,
  ADMIT_LETTER_DELAY,
  ADMIT_LETTER_DUE_AT,
  ADMIT_LETTER_EXPIRE_IN,
  ADMIT_LETTER_LANE,
  ADMIT_LETTER_LIFO,
  ADMIT_LETTER_NAME,
  ADMIT_LETTER_OPTS,
  ADMIT_LETTER_PRIORITY,
  ADMIT_LETTER_TAGS,
} from "../../../transition/spec-names.generated.ts";
import { type AdmitBytesRow, type AdmitOutcome, describeConflict } from "../../command/admit-rows.ts";
import { rethrowForQueue } from "../../command/backlog-full.ts";
import { Jobs } from "../../command/job-commands.ts";
import { readEach, readFields } from "../../command/job-place.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { isOtherJob } from "../../id/id-collision.ts";
import type { AddedJob } from "../../job/job.ts";
import { rowOf } from "../../job/job-draft.ts";
import { beginAdd, type Telemetry, tracedDraft } from "../../job/telemetry.ts";
import type { TraceCarrier } from "../../job/trace-carrier.ts";
import { receiptLifetimeMs, withReceipt } from "../../job/with-receipt.ts";
import {
  CHILDREN_PER_EXPECT,
  type ChildOutcome,
  type Flows,
  type KnownChild,
  LINKS_PER_CALL,
  type ParentLink,
  POLICY_WORDS,
  PORTABLE_ARGUMENTS_MAX,
} from "../commands/flow-commands.ts";
import { readChildStates } from "../read/flow-children.ts";
import { waitsFor } from "../read/flow-parents.ts";
import { CYCLE_ERROR } from "../relay/stranded-children.ts";
import { canJoin, readReceipt } from "./child-receipt.ts";
import { flushFinished } from "./finished-children.ts";
import { assertFlowFits } from "./flow-backlog.ts";
import type { FlowIds } from "./flow-ids.ts";
import type { ChildPolicy } from "./flow-literal.ts";
import type { FlowItem, FlowLink, FlowPlan } from "./flow-plan.ts";

/** Dependencies and options for writing a flow. */
export interface FlowWriterOptions {
  readonly engine: Engine;
  readonly flows: Flows;
  readonly ids: FlowIds;
  /** An existing parent for the plan's roots. */
  readonly anchor?: {
    readonly id: string;
    readonly queue: string;
    /** Records in that parent the ID of the job that stands for the root of the plan. */
    readonly onSubstitute: (id: string) => Promise<void>;
  };
  /** An earlier run stored the root, so only descendants can be missing. */
  readonly isRootStored?: boolean;
  /** The plan comes from the `details.flow` of a failed add, which may have stored any part of it. */
  readonly isResumed?: boolean;
  /** Client time until which to retry during an outage; 0 disables retries. */
  readonly retryUntil: number;
  /** Traces the flow as one add and stores the trace context with each job. */
  readonly telemetry: Telemetry | undefined;
  /** Called once all jobs are stored. */
  readonly onAdded: (jobs: readonly AddedFlowJob[]) => void;
}

/** The outcome of storing one flow job. */
export interface AddedFlowJob extends Pick<AddedJob, "id" | "name" | "outcome" | "existing"> {
  readonly queue: string;
}

/** What differs for a job that has met an existing one. */
type Conflict = Pick<AddedJob, "id" | "outcome" | "existing">;

/** The initial retry delay. It doubles up to the maximum. */
const RETRY_MS_MIN = 50;
const RETRY_MS_MAX = 1000;

const DUPLICATE: ChildOutcome = { outcome: "duplicate" };

/** Shape letters of jobs that can be stored atomically with their parent (docs/protocol/flows.md). */
const ATOMIC_LETTERS = [
  ADMIT_LETTER_NAME,
  ADMIT_LETTER_PRIORITY,
  ADMIT_LETTER_LANE,
  ADMIT_LETTER_OPTS,
  ADMIT_LETTER_DUE_AT,
  ADMIT_LETTER_DELAY,
  ADMIT_LETTER_EXPIRE_IN,
  ADMIT_LETTER_COST,
  ADMIT_LETTER_LIFO,
  ADMIT_LETTER_TAGS,
];

/** Writes one flow. */
export class FlowWriter {
  readonly #options: FlowWriterOptions;
  readonly #outcomes = new Map<FlowItem, Conflict | "added">();
  /** The parents still waiting for each job. Jobs without an entry are not sent. */
  readonly #wanted = new Map<FlowItem, FlowLink[]>();
  /** Jobs stored by an earlier try. Resending one could rerun it if it has just finished. */
  readonly #stored = new Set<FlowItem>();
  #carrier: TraceCarrier | undefined;
  /** An earlier try may have stored part of the flow, so an existing job may be its own and not a conflict. */
  #mayBeStored: boolean;
  /** A flow of several calls has passed its checks, so a failure may leave part of it stored. */
  #hasBegunWriting = false;
  /** A call was sent and got no reply, so even a flow of one call may be stored. */
  #hasLostReply = false;

  constructor(options: FlowWriterOptions) {
    this.#options = options;
    this.#mayBeStored = options.isResumed === true;
  }

  /**
   * Stores a plan and returns each job's outcome.
   *
   * @throws EchoMQError `flow_child_exists` before any write; server and connection errors.
   */
  async write(plan: FlowPlan): Promise<ReadonlyMap<FlowItem, AddedFlowJob>> {
    const { telemetry, onAdded } = this.#options;
    const drafts = plan.items.map(({ draft }) => draft);
    const span = beginAdd(telemetry, plan.root.queue, drafts);
    this.#carrier = span?.carrier;
    try {
      await this.#writeAll(plan);
      await this.#confirmSkippedJobs(plan);
    } catch (error) {
      unlessThrown(() => span?.end({ jobs: [], error }));
      // If the last call was never sent, its error says that nothing was stored. After earlier calls that is false, and
      // a caller that believed it would add a second flow instead of resuming this one.
      throw this.#hasBegunWriting || this.#hasLostReply || this.#outcomes.size > 0 ? partlySent(error) : error;
    }
    const added = new Map(plan.items.map((item) => [item, this.#addedOf(item)]));
    const jobs = [...added.values()];
    unlessThrown(() => span?.end({ jobs, error: undefined }));
    onAdded(jobs);
    return added;
  }

  /** Whether {@link FlowWriter.write} failed at a backlog cap before any part of the flow could be stored. */
  isRejectedWhole(error: unknown): boolean {
    return isEchoMQError(error, "backlog_full") && !this.#hasBegunWriting && !this.#mayBeStored;
  }

  /** A repeated flow skips the jobs that it finds stored, so no add has confirmed their durability. */
  async #confirmSkippedJobs({ items }: FlowPlan): Promise<void> {
    if (!this.#mayBeStored && items.every((item) => this.#outcomes.get(item) === "added")) return;
    for (const queue of new Set(items.map((item) => item.queue))) {
      await this.#options.engine.confirmDurable?.(new QueueKeys(queue).pending);
    }
  }

  #addedOf(item: FlowItem): AddedFlowJob {
    const outcome = this.#outcomes.get(item) ?? "added";
    const job = { queue: item.queue, id: this.#options.ids.jobId(item), name: item.draft.name };
    return outcome === "added" ? { ...job, outcome, existing: undefined } : { ...job, ...outcome };
  }

  async #writeAll(plan: FlowPlan): Promise<void> {
    if (this.#options.anchor === undefined) {
      const isDone = fitsOneCall(plan) ? await this.#writeAtomically(plan) : await this.#checkBeforeLevels(plan);
      if (isDone) return;
    }
    if (this.#options.isRootStored === true) this.#markStored(plan.root);
    this.#hasBegunWriting = plan.items.length > 1;
    for (const item of plan.items) if (item.parents.length === 0) this.#wanted.set(item, []);
    await this.#writeLevels(plan.items);
  }

  /** Stores one level at a time, parents first. Order within a level does not matter. */
  async #writeLevels(items: readonly FlowItem[]): Promise<void> {
    for (const level of levelsOf(items)) await readEach(level, (item) => this.#writeItem(item), FLOW_CALLS_AT_ONCE);
  }

  /** Throws if the flow must not be stored. Returns true after finishing a resumed flow whose roots are gone. */
  async #checkBeforeLevels(plan: FlowPlan, suspects = plan.items): Promise<boolean> {
    const existing = await this.#findChildWithoutRoot(suspects);
    if (existing === undefined) {
      await this.#rejectIfFull(plan);
      return false;
    }
    // A failed add stored the root and this child, and the root has since been removed. The child is no conflict, and
    // it may still be waiting for children of its own. No root is marked as wanted, so only those are stored.
    const isOwn = this.#options.isResumed === true && (await this.#isStoredEarlier(existing));
    if (!isOwn) return await this.#rejectIfChildStillExists(plan, existing, suspects);
    await this.#writeLevels(plan.items);
    return true;
  }

  /**
   * Rejects a flow whose child's ID is in use. In a repeated add, the flow's own child can finish between two reads,
   * and then looks like a stranger's. So if it is gone now, the check starts again without it.
   */
  async #rejectIfChildStillExists(plan: FlowPlan, child: FlowItem, suspects = plan.items): Promise<boolean> {
    if (!this.#mayBeStored || (await this.#exists(child))) throw childExists(this.#options.ids.jobId(child), child.at);
    const others = suspects.filter((item) => item !== child);
    return await this.#checkBeforeLevels(plan, others);
  }

  /**
   * Finds a child with an explicit ID that exists although no root does. With a root, the add is a repeat.
   */
  async #findChildWithoutRoot(items: readonly FlowItem[]): Promise<FlowItem | undefined> {
    const named = items.filter(({ draft, parents }) => draft.plan.id !== undefined && parents.length > 0);
    if (named.length === 0) return undefined;
    for (const root of items.filter(({ parents }) => parents.length === 0)) {
      if (await this.#exists(root)) return undefined;
    }
    for (let at = 0; at < named.length; at += FLOW_CALLS_AT_ONCE) {
      const slice = named.slice(at, at + FLOW_CALLS_AT_ONCE);
      const found = await Promise.all(slice.map((item) => this.#exists(item)));
      const item = slice[found.indexOf(true)];
      if (item !== undefined) return item;
    }
    return undefined;
  }

  /**
   * Throws if a backlog cap has no room for a new flow. A flow that was begun earlier may always be finished.
   */
  async #rejectIfFull({ items, root }: FlowPlan): Promise<void> {
    if (items.length === 1) return;
    try {
      await this.#withRetries(() => assertFlowFits(this.#options.engine, items));
    } catch (error) {
      if (!isEchoMQError(error, "backlog_full") || hasGeneratedId(root) || !(await this.#exists(root))) throw error;
    }
  }

  async #exists(item: FlowItem): Promise<boolean> {
    return (await this.#stateOf(item.queue, this.#options.ids.jobId(item))) !== "absent";
  }

  /**
   * Stores a parent and its children atomically. Returns false if the parent exists, a generated ID is taken, or the
   * server rejects a request of this size.
   */
  async #writeAtomically(plan: FlowPlan): Promise<boolean> {
    const { root } = plan;
    const children = root.children.map((child) => ({
      policy: policyOf(child, root),
      row: this.#rowOf(child),
    }));
    let isNew: boolean;
    try {
      isNew = (await this.#withRetries(() => this.#options.flows.flow(root.queue, this.#rowOf(root), children))) > 0;
    } catch (error) {
      if (isTooLarge(error, [this.#rowOf(root), ...children.map(({ row }) => row)])) {
        return await this.#checkBeforeLevels(plan);
      }
      const id = rejectionDetail(error, "child_exists", "id");
      if (id === undefined) rethrowForQueue(root.queue, error);
      const child = root.children.find((one) => this.#options.ids.jobId(one) === id);
      if (child === undefined) throw childExists(id, "");
      // After a lost reply, the first try may have stored the flow, whose parent has since finished and been deleted.
      // If this retained child links to that parent, the add has succeeded. Otherwise an explicit ID is a conflict, and
      // a generated one is a collision, which the level-by-level path resolves.
      isNew = await this.#isStoredEarlier(child);
      if (!isNew && !hasGeneratedId(child)) return await this.#rejectIfChildStillExists(plan, child);
    }
    if (isNew) for (const item of [root, ...root.children]) this.#outcomes.set(item, "added");
    return isNew;
  }

  /** Whether an earlier try of this flow stored a child. */
  async #isStoredEarlier(child: FlowItem): Promise<boolean> {
    if (!this.#mayBeStored) return false;
    const { engine, ids } = this.#options;
    const place = { id: ids.jobId(child), queueName: child.queue };
    const [linked] = await this.#withRetries(() => readFields(engine, place, "parent"));
    return child.parents.some(({ parent }) => ids.jobId(parent) === linked);
  }

  async #writeItem(item: FlowItem): Promise<void> {
    const links = this.#wanted.get(item);
    if (links === undefined) {
      // No parent waits for this job, so it must not be stored. Either it has finished after an earlier try, or its
      // parents were removed. In that case it may still be waiting for children that the earlier try did not store.
      if (this.#mayBeStored) await this.#resume(item);
      else await this.#noteOutcome(item, DUPLICATE);
    } else if (this.#stored.has(item)) await this.#resume(item);
    else if (item.children.length > 0) await this.#writeParent(item, links);
    else if (this.#linksOf(item, links).length > 0) await this.#writeChild(item, links);
    else await this.#writeLoneJob(item);
  }

  /** Stores a parent and determines its pending children. */
  async #writeParent(item: FlowItem, links: readonly FlowLink[]): Promise<void> {
    const { flows } = this.#options;
    const known = item.children.map((child) => this.#knownOf(child, item));
    const parents = this.#linksOf(item, links);
    const first = known.slice(0, Math.max(1, LINKS_PER_CALL - parents.length));
    // Unlike a child, a parent can be resent without a check: it cannot finish before its children are stored.
    const heldLinks = { children: first, parents };
    const isNew = await this.#withRetries(() =>
      flows.hold(item.queue, this.#rowOf(item), heldLinks, this.#knownAs(item)),
    );
    // The server recognises a collision by the job's parent link. A root has none, so the client compares the jobs.
    if (isNew === "taken" || (!isNew && parents.length === 0 && (await this.#hasCollided(item)))) {
      await this.#moveToNewId(item, links);
      return;
    }
    if (!isNew) {
      // The handler found this job missing, and generated new IDs for its children. Then a delayed write of an earlier
      // try stored it, with other IDs. Going on would add every child twice, so the handler retries and reads those
      // IDs.
      if (this.#options.anchor !== undefined && hasGeneratedId(item) && item.children.some(hasGeneratedId)) {
        throw new EchoMQError("server_busy", `An earlier try is still storing the child ${item.at}`);
      }
      await this.#resume(item);
      return;
    }
    this.#outcomes.set(item, "added");
    const wanted = new Set(first.map(({ id }) => id));
    for (let at = first.length; at < known.length; at += CHILDREN_PER_EXPECT) {
      for (const id of await this.#registerChildren(item, known.slice(at, at + CHILDREN_PER_EXPECT))) wanted.add(id);
    }
    this.#want(item, wanted);
  }

  /** Whether the existing job with an item's generated ID is an unrelated one. On a first try, it must be. */
  async #hasCollided(item: FlowItem): Promise<boolean> {
    if (!hasGeneratedId(item)) return false;
    if (!this.#mayBeStored) return true;
    return await this.#withRetries(() => isOtherJob(this.#options.engine, item.queue, this.#rowOf(item)));
  }

  /** Stores a job under a new ID, after recording that ID in its parents. */
  async #moveToNewId(item: FlowItem, links: readonly FlowLink[]): Promise<void> {
    const { ids } = this.#options;
    await ids.move(item);
    await this.#recordSubstitute(item, links, ids.jobId(item));
    await this.#writeItem(item);
  }

  /** Records in an item's parents which job stands for it, so that tree readers can find that job. */
  async #recordSubstitute(item: FlowItem, links: readonly FlowLink[], substituteId: string): Promise<void> {
    for (const { parent } of links)
      await this.#registerChildren(parent, [{ ...this.#knownOf(item, parent), substituteId }]);
    if (item.parents.length === 0) await this.#options.anchor?.onSubstitute(substituteId);
  }

  #knownAs(item: FlowItem): string | undefined {
    return hasGeneratedId(item) ? this.#options.ids.knownId(item) : undefined;
  }

  /** Continues with the children of a previously stored parent. */
  async #resume(item: FlowItem): Promise<void> {
    await this.#noteOutcome(item, DUPLICATE);
    if (item.children.length === 0) return;
    const known = item.children.map((child) => this.#knownOf(child, item));
    const wanted = new Set<string>();
    for (let at = 0; at < known.length; at += CHILDREN_PER_EXPECT) {
      for (const id of await this.#childrenToWrite(item, known.slice(at, at + CHILDREN_PER_EXPECT))) wanted.add(id);
    }
    this.#want(item, wanted);
  }

  /** Marks these children for processing. */
  #want(item: FlowItem, ids: ReadonlySet<string>): void {
    for (const child of item.children) {
      if (!ids.has(this.#options.ids.knownId(child))) continue;
      const link = child.parents.find(({ parent }) => parent === item);
      if (link !== undefined) this.#wanted.set(child, [...(this.#wanted.get(child) ?? []), link]);
    }
  }

  /**
   * Prevents resending a job that exists, which could finish just before the call arrives and then run again. A job
   * with an explicit ID is resent anyway: another producer may have stored it, and then it lacks the link to its
   * parent.
   */
  #markStored(item: FlowItem): void {
    if (item.draft.plan.id === undefined) this.#stored.add(item);
  }

  /**
   * Finds an existing parent's pending children, and children whose own descendants may be missing.
   *
   * A child in another queue can be finished and deleted while its outcome is still in that queue's signal list, so its
   * parent still waits for it. Hence the order: read the child's state, deliver the signal list, and ask the parent
   * again. Only a child that had no hash before and is still pending afterwards was never stored.
   */
  async #childrenToWrite(item: FlowItem, children: readonly KnownChild[]): Promise<readonly string[]> {
    const { engine, ids } = this.#options;
    const open = new Set(await this.#registerChildren(item, children));
    const requested = new Set(children.map(({ id }) => id));
    const items = item.children.filter((child) => {
      const id = ids.knownId(child);
      return requested.has(id) && (open.has(id) || child.children.length > 0);
    });
    const places = items.map((child) => ({ id: ids.jobId(child), queueName: child.queue }));
    const states = await this.#withRetries(() => flushFinished(engine, places));
    const wanted: string[] = [];
    const absent = new Set<string>();
    for (const child of items) {
      const [id, state] = [ids.knownId(child), states.get(ids.jobId(child))];
      if (state === "absent") {
        absent.add(id);
        continue;
      }
      this.#markStored(child);
      if (open.has(id) || state === "awaiting_children") wanted.push(id);
    }
    const lacking = children.filter(({ id }) => open.has(id) && absent.has(id));
    return lacking.length === 0 ? wanted : [...wanted, ...(await this.#registerChildren(item, lacking))];
  }

  /**
   * Records children in a parent, and returns those that it still waits for. A parent can die of one child's failure
   * during an interrupted add. Its other children are stored anyway, or a retry of the parent would wait forever.
   */
  async #registerChildren(item: FlowItem, children: readonly KnownChild[]): Promise<readonly string[]> {
    const { flows, ids } = this.#options;
    const reply = await this.#withRetries(() => flows.expect(item.queue, ids.jobId(item), children));
    if (typeof reply !== "string") return reply;
    if (reply !== "over" || !this.#mayBeStored) return [];
    const open = await this.#openIds(item);
    return children.map(({ id }) => id).filter((id) => open.has(id));
  }

  /** The children that a parent records as open, whatever its own state. */
  async #openIds(parent: FlowItem): Promise<ReadonlySet<string>> {
    const { engine, ids } = this.#options;
    const children = await this.#withRetries(() => readChildStates(engine, parent.queue, ids.jobId(parent)));
    return new Set(children.filter(({ state }) => state === "open").map(({ id }) => id));
  }

  async #writeChild(item: FlowItem, links: readonly FlowLink[]): Promise<void> {
    const { flows } = this.#options;
    const parents = this.#linksOf(item, links);
    // A child with a `jobId` or deduplication ID can join an existing job. If the reply is lost and that job finishes,
    // only a receipt still says which job it was.
    const retryMs = canJoin(item.draft.plan.shape) ? this.#retryMs() : 0;
    const options = { knownAs: this.#knownAs(item), receiptMs: retryMs === 0 ? 0 : receiptLifetimeMs(retryMs) };
    const reply = await this.#withRetries(
      () => flows.childWithReceipt(item.queue, this.#rowOf(item), parents, options),
      // After a lost reply it may have finished already, and storing it would rerun it.
      async () => await this.#mustResend(item, links),
    ).catch(async (error: unknown) => {
      // The job that holds the child's name may be one of the child's parents.
      if (!isRejectedFor(error, "own_parent")) throw error;
      return await this.#failCycle(item, links);
    });
    const place = { id: this.#options.ids.jobId(item), queueName: item.queue };
    const outcome =
      reply ?? (retryMs === 0 ? undefined : await this.#withRetries(() => readReceipt(this.#options.engine, place)));
    if (outcome === "taken") {
      await this.#moveToNewId(item, links);
      return;
    }
    await this.#noteOutcome(item, outcome);
    const substituteId = outcome?.id;
    if (substituteId === undefined) return;
    await this.#recordSubstitute(item, links, substituteId);
    const { anchor, engine } = this.#options;
    if (anchor === undefined) return;
    // The substitute may itself be waiting for the running job, which would deadlock. This is checked after linking: if
    // two jobs adopt each other at the same moment, a check before it would let both pass.
    const running = { id: anchor.id, queueName: anchor.queue };
    if (await waitsFor(engine, { id: substituteId, queueName: item.queue }, running))
      await this.#failCycle(item, links);
  }

  /**
   * Fails a child whose substitute waits for it, so that no parent waits even if the handler catches the error.
   */
  async #failCycle(item: FlowItem, links: readonly FlowLink[]): Promise<never> {
    const { flows, ids } = this.#options;
    const failure = { child: ids.knownId(item), policy: "fp", error: CYCLE_ERROR };
    for (const { id, queue } of this.#linksOf(item, links)) {
      await flows.fail(queue === "" ? item.queue : textOf(queue), { parent: id, ...failure });
    }
    throw flowCycle(item.at);
  }

  /**
   * Whether to resend a job after a lost reply: it has no hash, and a parent still lists it as pending after signal
   * delivery. If the parent is gone too, the job is assumed to have finished.
   */
  async #mustResend(item: FlowItem, links: readonly FlowLink[]): Promise<boolean> {
    const { engine, ids } = this.#options;
    if (links.length === 0) return true;
    const id = ids.jobId(item);
    const states = await this.#withRetries(() => flushFinished(engine, [{ id, queueName: item.queue }]));
    // Another producer may have stored this ID without the parent links.
    if (states.get(id) !== "absent") return item.draft.plan.id !== undefined;
    for (const { parent } of links) if ((await this.#openIds(parent)).has(ids.knownId(item))) return true;
    return false;
  }

  /** How much longer calls are retried during an outage. */
  #retryMs(): number {
    const { engine, retryUntil } = this.#options;
    return Math.max(0, Math.ceil(retryUntil - engine.ports.clock.now()));
  }

  /** Enqueues a job without parents or children. */
  async #writeLoneJob(item: FlowItem): Promise<void> {
    const { engine, ids } = this.#options;
    const draft = withReceipt(item.draft, ids.jobId(item), this.#retryMs(), engine.ports);
    const [outcome] = await this.#withRetries(() =>
      new Jobs(engine).admitBytes(item.queue, [this.#rowOf(item, draft)]),
    );
    if (outcome?.outcome === "duplicate" && outcome.id === undefined && (await this.#hasCollided(item))) {
      await this.#moveToNewId(item, []);
      return;
    }
    await this.#noteOutcome(item, outcome);
  }

  /** Records what the server has replied for a job. Without a reply, an earlier try has added it. */
  async #noteOutcome(item: FlowItem, reply: AdmitOutcome | ChildOutcome | undefined): Promise<void> {
    const own = this.#options.ids.jobId(item);
    const id = reply?.id ?? own;
    // A collision has been ruled out, so an earlier try stored the job under this generated ID. The caller has never
    // seen that try succeed, so the job counts as added and not as a duplicate.
    const isOwn = this.#mayBeStored && hasGeneratedId(item) && id === own;
    if (reply === undefined || reply.outcome === "added" || isOwn) this.#outcomes.set(item, "added");
    else if (reply.outcome === "replaced") this.#outcomes.set(item, describeConflict(reply, own));
    else {
      // Unlike `ADMIT`, the flow commands do not always reply with the job's state.
      const state = reply.state ?? (await this.#stateOf(item.queue, id));
      this.#outcomes.set(item, { id, outcome: reply.outcome, existing: { id, state } });
    }
  }

  /** Reads a job's state, or `absent`, using only producer ACL permissions. */
  async #stateOf(queue: string, id: string): Promise<string> {
    const states = await this.#withRetries(() => new Jobs(this.#options.engine).getStates(queue, [id]));
    return states.get(id) ?? "absent";
  }

  /** Retries a command until the deadline. After a lost reply, returns `undefined` once `isNeeded` is false. */
  async #withRetries<Result>(act: () => Promise<Result>): Promise<Result>;
  async #withRetries<Result>(act: () => Promise<Result>, isNeeded: () => Promise<boolean>): Promise<Result | undefined>;
  async #withRetries<Result>(
    act: () => Promise<Result>,
    isNeeded?: () => Promise<boolean>,
  ): Promise<Result | undefined> {
    const { clock } = this.#options.engine.ports;
    let mayBeDone = false;
    for (let delayMs = RETRY_MS_MIN; ; delayMs = Math.min(delayMs * 2, RETRY_MS_MAX)) {
      try {
        return await act();
      } catch (error) {
        this.#mayBeStored ||= isOutage(error);
        mayBeDone ||= isUncertain(error);
        this.#hasLostReply ||= mayBeDone;
        if (!isOutage(error) || clock.now() >= this.#options.retryUntil) throw error;
      }
      await sleep(clock, delayMs);
      if (mayBeDone && isNeeded !== undefined && !(await isNeeded())) return undefined;
    }
  }

  #rowOf(item: FlowItem, draft = item.draft): AdmitBytesRow {
    return rowOf(tracedDraft(draft, this.#carrier), this.#options.ids.jobId(item), item.payload);
  }

  /** A parent's record of a child. */
  #knownOf(child: FlowItem, parent: FlowItem): KnownChild {
    return {
      id: this.#options.ids.knownId(child),
      queue: queueBytes(child.queue, parent.queue),
      policy: policyOf(child, parent),
      key: bytesOf(child.key),
    };
  }

  /** Links to the parents that still await a job. */
  #linksOf(child: FlowItem, links: readonly FlowLink[]): ParentLink[] {
    const { anchor, ids } = this.#options;
    const parents = links.map(({ parent, policy }) => ({
      id: ids.jobId(parent),
      queue: queueBytes(parent.queue, child.queue),
      policy: POLICY_WORDS[policy],
    }));
    if (anchor === undefined || child.parents.length > 0) return parents;
    const policy = POLICY_WORDS[child.policy ?? "fail-parent"];
    return [{ id: anchor.id, queue: queueBytes(anchor.queue, child.queue), policy }];
  }
}

function hasGeneratedId(item: FlowItem): boolean {
  return item.draft.plan.id === undefined;
}

/** Encodes a queue reference; empty for the job's own queue. */
function queueBytes(queue: string, own: string): Bytes {
  return queue === own ? "" : bytesOf(queue);
}

function policyOf(child: FlowItem, parent: FlowItem): Bytes {
  const policy: ChildPolicy = child.parents.find((link) => link.parent === parent)?.policy ?? "fail-parent";
  return POLICY_WORDS[policy];
}

/** Whether one command can store the flow: one parent, with children in its queue that have no aliases or keys. */
function fitsOneCall({ items, root }: FlowPlan): boolean {
  if (root.children.length === 0 || root.children.length > FLOW_CALL_CHILDREN_MAX) return false;
  if (items.length !== root.children.length + 1) return false;
  const isPlain = ({ queue, draft }: FlowItem) =>
    queue === root.queue && [...draft.plan.shape].every((letter) => ATOMIC_LETTERS.includes(letter));
  if (!items.every(isPlain) || root.children.some(({ key }) => key !== "")) return false;
  return items.reduce((bytes, { payload }) => bytes + payload.length, 0) <= FLOW_CALL_BYTES_MAX;
}

/** Whether an argument limit may have caused the error of a `FLOW` call. Servers word that error differently. */
function isTooLarge(error: unknown, rows: readonly AdmitBytesRow[]): boolean {
  // The call itself and each job have five fixed arguments.
  const count = rows.reduce((sum, { values }) => sum + 5 + values.length, 5);
  return (
    count > PORTABLE_ARGUMENTS_MAX &&
    isEchoMQError(error, "refused") &&
    isRejectedFor(error, "too_large", "bad_argument", "wrong_arity", "other_error")
  );
}

/** Groups jobs by their longest path from a root. */
function levelsOf(items: readonly FlowItem[]): FlowItem[][] {
  const depths = new Map<FlowItem, number>();
  const levels: FlowItem[][] = [];
  for (const item of items) {
    const depth = item.parents.reduce((deepest, { parent }) => Math.max(deepest, (depths.get(parent) ?? 0) + 1), 0);
    depths.set(item, depth);
    const level = levels[depth] ?? [];
    level.push(item);
    levels[depth] = level;
  }
  return levels;
}

/** The error for a new flow whose child already exists. */
export function childExists(id: string, at: string): EchoMQError {
  const message = `${at === "" ? "A child" : `The job ${at}`} already exists as job ${id}, so nothing was stored`;
  return new EchoMQError("flow_child_exists", message, { details: { id, at } });
}

/** The error for a child whose substitute waits for it. */
export function flowCycle(at: string): EchoMQError {
  const message = `The child ${at} has the jobId or deduplication ID of a job that waits for it`;
  return new EchoMQError("flow_cycle", message, { details: { at } });
}
