/**
 * Removes the jobs that an erasure has chosen, many at a time.
 *
 * Whatever leads to something else goes after it: a job after its traces, and a parent after its children and their
 * history. So the next call finds everything that a crash has left.
 */

import { type JobPlace, readEach } from "../command/job-place.ts";
import { missingAmong } from "../command/missing-jobs.ts";
import { CLEANED_STATES } from "../command/operator-commands.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { FAIL_PARENTS, sendClean, sendRemove } from "../flow/actions/job-actions.ts";
import { rowState } from "../flow/read/flow-parents.ts";
import { flushSignals } from "../flow/relay/flow-delivery.ts";
import { RowErasure } from "../history/history-erasure.ts";
import type { Erasure } from "./erasure-report.ts";
import { eraseNames, eraseOutcomes, eraseTags, eventEraser, pagesOf, type TracedJob } from "./job-traces.ts";

/** A job to erase. */
export interface Member extends TracedJob {
  readonly place: QueuePlace;
  /** `undefined` if only its traces or its history are left. */
  state: string | undefined;
  /** The job through which it was found. */
  readonly parent?: Member | undefined;
  /** How many levels of descendants go before it. */
  height: number;
  /** It stays, because it or one of its descendants cannot go yet. */
  isHeld?: true;
}

/** What a batch needs from its erasure. */
export interface BatchOwner {
  readonly done: Erasure;
  readonly isForced: boolean;
  /** The queues in which it has erased any job, by name. */
  readonly changed: Map<string, QueuePlace>;
  /** Holds a job that the server has kept, and its ancestors. */
  onKept(member: Member): void;
}

/** Each batch reads through a queue's names and events, so it is large: about 30 MB of heap. */
const BATCH_JOBS = 100_000;

/** Each removal adds a stored event and a snapshot, which use up the queue's limits until its slice is done. */
const SLICE_JOBS = 2000;

/** A job can be large, or make the server search the ring of lanes. */
const CALL_JOBS = 20;

export function placeOfMember({ id, place }: Pick<Member, "id" | "place">): JobPlace {
  return { id, queueName: place.queue };
}

/** The jobs that wait for their removal. */
export class RemovalBatch {
  readonly #owner: BatchOwner;
  #members: Member[] = [];

  constructor(owner: BatchOwner) {
    this.#owner = owner;
  }

  /** Add a job after its children. */
  async add(members: readonly Member[]): Promise<void> {
    for (const member of members) {
      const { parent, height } = member;
      if (parent !== undefined) parent.height = Math.max(parent.height, height + 1);
      this.#members.push(member);
    }
    if (this.#members.length >= BATCH_JOBS) await this.flush();
  }

  async flush(): Promise<void> {
    const members = this.#members;
    this.#members = [];
    const eraseEvents = new Map<string, () => Promise<void>>();
    for (const [place, jobs] of byQueue(members)) {
      this.#owner.changed.set(place.queue, place);
      await eraseNames(place, jobs);
      await eraseEvents.getOrInsert(place.queue, eventEraser(place, jobs))();
    }
    const levels = [...Map.groupBy(members, ({ height }) => height)].sort(([a], [b]) => a - b);
    for (const [place, jobs] of levels.flatMap(([, level]) => byQueue(level))) {
      for (const slice of pagesOf(jobs, SLICE_JOBS)) {
        await this.#erase(place, slice.filter(isFree));
        await eraseEvents.get(place.queue)?.();
      }
    }
  }

  async #erase(place: QueuePlace, members: readonly Member[]): Promise<void> {
    for (const page of pagesOf(members, CALL_JOBS)) await this.#remove(place, page);
    await flushSignals(place.engine, place.queue);
    const gone = members.filter(isFree);
    await eraseOutcomes(place, gone);
    const rows = await RowErasure.open(place);
    this.#owner.done.pastJobs += (await rows?.eraseJobs(gone.map(({ id }) => id))) ?? 0;
    await eraseTags(place, gone);
  }

  async #remove(place: QueuePlace, members: readonly Member[]): Promise<void> {
    const { engine, queue } = place;
    const { done, isForced } = this.#owner;
    const stored = members.filter(({ state }) => state !== undefined);
    // The removal of its children has failed or released it.
    for (const parent of stored.filter(({ height }) => height > 0))
      parent.state = await rowState(engine, placeOfMember(parent));
    let count = 0;
    for (const state of CLEANED_STATES) {
      const ids = stored.filter((member) => member.state === state).map(({ id }) => id);
      // The server keeps a job that has started a step since it was read, or that now owes an undo.
      const word = isForced ? FAIL_PARENTS : state === "dead" || state === "completed" ? undefined : "spare";
      if (ids.length > 0) count += (await sendClean(engine, { queue, state, ids, word })).removed;
    }
    done.jobs += count;
    if (count === stored.length) return;
    const ids = stored.map(({ id }) => id);
    const missing = new Set(await missingAmong(place, ids));
    await readEach(stored, async (member) => {
      if (missing.has(member.id)) return;
      const outcome = isForced ? await sendRemove(engine, placeOfMember(member), { force: true }) : "locked";
      if (outcome === "ok") done.jobs += 1;
      else if (outcome !== "gone") this.#owner.onKept(member);
    });
  }
}

function isFree({ isHeld }: Member): boolean {
  return isHeld !== true;
}

function byQueue(members: readonly Member[]): [QueuePlace, Member[]][] {
  const groups = Map.groupBy(members, ({ place }) => place.queue).values();
  return [...groups].map((jobs) => [(jobs[0] as Member).place, jobs]);
}
