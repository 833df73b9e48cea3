/**
 * One walk over some of a tenant's jobs and their descendants. It cancels the jobs that must end by themselves, and
 * removes the others.
 *
 * A job that cannot go yet keeps its descendants, which its clean-up may need, and its ancestors, through which a later
 * pass finds it.
 */

import { Jobs } from "../command/job-commands.ts";
import { isUnfinished, type JobPlace, keyOf, readEach } from "../command/job-place.ts";
import { Lanes } from "../command/lane-commands.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import { isNeeded } from "../flow/actions/flow-removal.ts";
import { readAncestors } from "../flow/read/flow-parents.ts";
import { RowErasure } from "../history/history-erasure.ts";
import { withUndosLeft } from "../job/owed-undos.ts";
import { cancelWorkflow } from "../recovery/cancel/cancel-workflow.ts";
import { type JobSummary, readCandidate } from "../search/job-summary.ts";
import { type Erasure, type LeftJob, type LeftReason, LISTED_MAX } from "./erasure-report.ts";
import { pastChildren, readChildren } from "./job-children.ts";
import { pagesOf } from "./job-traces.ts";
import { type BatchOwner, type Member, placeOfMember, RemovalBatch } from "./removal-batch.ts";

/** What the passes of one erasure share. */
export interface PassContext extends Pick<BatchOwner, "done" | "changed"> {
  /** The calling job and its ancestors, by `keyOf`. */
  readonly spared: ReadonlySet<string>;
  /** Returns the place of a queue, which is like `from` if the caller has not named it. */
  placeOf(queue: string, from: QueuePlace): QueuePlace;
  isMatch(queue: string, job: JobSummary): Promise<boolean>;
  onForced(job: JobPlace, list: keyof Pick<Erasure, "givenUp" | "notRun">): void;
}

/** A job to visit. */
export type Start = Pick<Member, "id" | "place" | "parent" | "jobId" | "tags">;

interface Visit {
  readonly member: Member;
  readonly isWorkflow: boolean;
}

/** The reason that cancelled handlers get. */
const REASON = "erased";

/** The most jobs in each list that a pass keeps beside its batch. */
const KEPT_MAX = 100_000;

/** A parent can have 10,000 children. */
const PARENTS_AT_ONCE = 10;

/** One pass. Call `finish` before you read its results. */
export class ErasurePass implements BatchOwner {
  readonly done: Erasure;
  readonly changed: Map<string, QueuePlace>;
  readonly isForced: boolean;
  readonly batch: RemovalBatch = new RemovalBatch(this);
  readonly left: LeftJob[] = [];
  leftCount = 0;
  /** Whether any of those can still end without a person. */
  mayProgress = false;
  /** The tops of the trees that have such a job. */
  readonly held = new Map<string, Start>();
  readonly #context: PassContext;
  /** The children of the jobs that are left. A job that is deleted as it ends takes its own list along. */
  readonly #children = new Map<string, JobPlace[]>();
  #childCount = 0;
  readonly #earlierChildren: ReadonlyMap<string, JobPlace[]>;
  /** The parents whose children it has visited. */
  readonly #parents = new Set<string>();
  readonly #pauses = new Map<string, Promise<boolean>>();
  readonly #histories = new Map<string, Promise<RowErasure | undefined>>();

  constructor(context: PassContext, { isForced, earlier }: { isForced: boolean; earlier: ErasurePass | undefined }) {
    this.#context = context;
    this.done = context.done;
    this.changed = context.changed;
    this.isForced = isForced;
    this.#earlierChildren = earlier === undefined ? new Map() : earlier.#children;
  }

  /** Visits jobs and their descendants. It skips a job below another of the tenant's, which decides for both. */
  async visit(starts: readonly Start[]): Promise<void> {
    await this.#visit(starts);
    if (this.#parents.size < KEPT_MAX) return;
    await this.batch.flush();
    this.#parents.clear();
  }

  async finish(): Promise<void> {
    await this.batch.flush();
  }

  onKept(member: Member): void {
    this.#hold(member, "busy");
  }

  async #visit(starts: readonly Start[]): Promise<void> {
    for (const page of pagesOf(starts)) {
      const visits = (await readEach(page, (start) => this.#judge(start))).filter((visit) => visit !== undefined);
      for (const group of pagesOf(visits, PARENTS_AT_ONCE)) {
        const children = await Promise.all(group.map((visit) => this.#startsBelow(visit)));
        await this.#visit(children.flat());
        await this.batch.add(group.map(({ member }) => member).filter(({ isHeld }) => isHeld !== true));
      }
    }
  }

  /** Reads a job, and holds it if it cannot go yet. Returns `undefined` for one that is not to be visited from here. */
  async #judge(start: Start): Promise<Visit | undefined> {
    const { engine } = start.place;
    const place = placeOfMember(start);
    const key = keyOf(place);
    if (this.#context.spared.has(key) || this.#parents.has(key) || this.held.has(key)) return undefined;
    const job = await readSummary(start.place, start.id);
    if (job === undefined) return { member: { ...start, state: undefined, height: 0 }, isWorkflow: false };
    // A shared child goes with its last parent.
    if (start.parent !== undefined && (await isNeeded(engine, place, this.#parents))) return undefined;
    const above = start.parent === undefined ? await this.#lookAbove(start) : undefined;
    if (above === "match") return undefined;
    const member: Member = { ...start, jobId: job.jobId, tags: job.tags, state: job.state, height: 0 };
    const isOwed = job.isOwed === true || (above === "clean-up" && isUnfinished(job.state));
    await this.#decide(member, job, isOwed);
    return { member, isWorkflow: job.isWorkflow === true };
  }

  /** Says whether an ancestor is the tenant's, or else whether the job works for another's clean-up. */
  async #lookAbove(start: Start): Promise<"match" | "clean-up" | undefined> {
    let found: "clean-up" | undefined;
    for (const ancestor of await readAncestors(start.place.engine, placeOfMember(start))) {
      const job = await readSummary(this.#context.placeOf(ancestor.queueName, start.place), ancestor.id);
      if (job === undefined || this.#context.spared.has(keyOf(ancestor))) break;
      if (await this.#context.isMatch(ancestor.queueName, job)) return "match";
      if (job.isWorkflow && isUnfinished(job.state) && (job.isCancelled || job.cleanUp)) found = "clean-up";
    }
    return found;
  }

  async #decide(member: Member, job: JobSummary, isOwed: boolean): Promise<void> {
    const { engine } = member.place;
    const place = placeOfMember(member);
    const { state, isWorkflow = false } = job;
    const owes = isOwed || (isWorkflow && (await withUndosLeft(engine, [place])).length > 0);
    const mustEnd = isUnfinished(state) && (isWorkflow || state === "active");
    if (!owes && !mustEnd) return;
    if (this.isForced) {
      if (owes || isWorkflow) this.#context.onForced(place, owes ? "givenUp" : "notRun");
      return;
    }
    if (!isUnfinished(state)) return this.#hold(member, "undo_failed", { mayProgress: false });
    if (!isOwed && job.isCancelled !== true) {
      // Its children are read first, because the job can be deleted as soon as it is cancelled.
      this.#remember(member, await readChildren(member.place, place, isWorkflow));
      await cancelWorkflow(engine, place, REASON, { isByUser: true, mode: job.cleanUp && "spare" });
    }
    if (state !== "active" && (await this.#isPaused(member.place, job.lane)))
      // A worker ends a cancelled workflow that has nothing to run, even in a paused lane.
      return this.#hold(member, "paused", { mayProgress: !owes });
    this.#hold(member, isOwed ? "owed" : isWorkflow ? "undoing" : "running");
  }

  async #startsBelow({ member, isWorkflow }: Visit): Promise<Start[]> {
    const place = placeOfMember(member);
    const key = keyOf(place);
    const present = member.state === undefined ? [] : await readChildren(member.place, place, isWorkflow);
    const known = [...present, ...(this.#earlierChildren.get(key) ?? [])];
    if (member.isHeld) {
      this.#remember(member, known);
      return [];
    }
    const children = distinct([...known, ...(await this.#pastChildren(member))]);
    if (children.length === 0 || this.#parents.has(key)) return [];
    this.#parents.add(key);
    return children.map(({ id, queueName }) => ({
      id,
      place: this.#context.placeOf(queueName, member.place),
      parent: member,
    }));
  }

  async #pastChildren({ id, place }: Member): Promise<JobPlace[]> {
    const rows = await this.#histories.getOrInsertComputed(place.queue, () => RowErasure.open(place));
    const children: JobPlace[] = [];
    for await (const endings of rows?.pages({ id }) ?? [])
      for (const ending of endings) children.push(...(await pastChildren(place, ending)));
    return children;
  }

  #remember(member: Member, children: readonly JobPlace[]): void {
    if (children.length === 0 || this.#childCount >= KEPT_MAX) return;
    const key = keyOf(placeOfMember(member));
    const known = this.#children.get(key) ?? [];
    const all = distinct([...known, ...children]);
    this.#childCount += all.length - known.length;
    this.#children.set(key, all);
  }

  #hold(member: Member, reason: LeftReason, { mayProgress = true } = {}): void {
    if (this.leftCount++ < LISTED_MAX) this.left.push({ ...placeOfMember(member), reason });
    this.mayProgress ||= mayProgress;
    let top = member;
    for (top.isHeld = true; top.parent !== undefined; top.isHeld = true) top = top.parent;
    const { id, place, jobId, tags } = top;
    if (this.held.size < KEPT_MAX) this.held.set(keyOf(placeOfMember(top)), { id, place, jobId, tags });
  }

  #isPaused({ engine, queue }: QueuePlace, lane: string | undefined): Promise<boolean> {
    return this.#pauses.getOrInsertComputed(`${queue}\0${lane ?? ""}`, async () => {
      const [counts] = lane === undefined ? [] : await new Lanes(engine).counts(queue, [lane]);
      return counts?.isPaused === true || (await new Jobs(engine).isPaused(queue));
    });
  }
}

async function readSummary({ engine, queue }: QueuePlace, id: string): Promise<JobSummary | undefined> {
  return (await readCandidate(engine, new QueueKeys(queue), id))?.job;
}

function distinct(jobs: readonly JobPlace[]): JobPlace[] {
  return [...new Map(jobs.map((job) => [keyOf(job), job])).values()];
}
