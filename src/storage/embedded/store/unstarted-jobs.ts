/**
 * Counts a folder's workflows that have not started, which will take far more heap than they do while they wait.
 *
 * A job is a workflow if its name is declared as one, or if a job of that name in its queue has started a step. Either
 * can become known after the jobs were added, so the unstarted jobs of every name are counted.
 *
 * The keyspace reports each job hash that enters or leaves it, and a hash reports each change of a deciding field.
 * Rollbacks and loading go through the same code, so the counts need no undo and are not stored.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { ID_BYTES, NAME_DEFAULT, ONLY_MESSAGES } from "../../../protocol/shared-values.ts";
import type { HashValue, JobWatcher } from "./hash-value.ts";
import { isRowKey } from "./row-key.ts";

/** The most queues and names that are counted. They are never forgotten, and take about 2 MB. */
const TALLIES_MAX = 10_000;

const JOB_SUFFIX_BYTES = "job:".length + ID_BYTES;

/** The unstarted jobs of one name in one queue. Each of them has it as its watcher. */
interface Tally extends JobWatcher {
  count: number;
  isWorkflow: boolean;
}

interface QueueTallies {
  readonly base: Bytes;
  readonly byName: Map<Bytes, Tally>;
  /** For the jobs that have started or finished, or whose name is not counted. */
  readonly others: Tally;
}

export class UnstartedJobs {
  /** Each entry is a queue's base key followed by a job name. The set only grows. */
  readonly declared: ReadonlySet<Bytes>;
  readonly #queues = new Map<Bytes, QueueTallies>();
  #appliedDeclarations = 0;
  #tallyCount = 0;
  #workflowCount = 0;

  constructor(declared: ReadonlySet<Bytes>) {
    this.declared = declared;
  }

  /** How many of the unstarted jobs are known to be workflows. */
  get workflowCount(): number {
    if (this.#appliedDeclarations < this.declared.size) this.#applyDeclarations();
    return this.#workflowCount;
  }

  /** Starts to follow a hash that has been stored under `key`, if it is a job's. */
  add(key: Bytes, hash: HashValue): void {
    if (!isRowKey(key)) return;
    const base = key.slice(0, -JOB_SUFFIX_BYTES);
    const queue = this.#queues.get(base) ?? this.#addQueue(base);
    if (queue !== undefined) this.#move(hash, this.#tallyOf(queue, hash));
  }

  remove(hash: HashValue): void {
    this.#move(hash, undefined);
  }

  #move(job: HashValue, to: Tally | undefined): void {
    this.#count(job.watcher as Tally | undefined, -1);
    this.#count(to, 1);
    job.watcher = to;
  }

  #count(tally: Tally | undefined, change: 1 | -1): void {
    if (tally === undefined) return;
    tally.count += change;
    if (tally.isWorkflow) this.#workflowCount += change;
  }

  #tallyOf(queue: QueueTallies, job: HashValue): Tally {
    const name = job.get("name") ?? NAME_DEFAULT;
    const tally = typeof name === "string" ? (queue.byName.get(name) ?? this.#addName(queue, name)) : undefined;
    if (tally === undefined) return queue.others;
    if ((job.get("steps") ?? ONLY_MESSAGES) !== ONLY_MESSAGES) {
      this.#recognise(tally);
      return queue.others;
    }
    const state = job.get("state");
    return state === "completed" || state === "dead" ? queue.others : tally;
  }

  #addQueue(base: Bytes): QueueTallies | undefined {
    if (this.#tallyCount >= TALLIES_MAX) return undefined;
    const onChange = (job: HashValue): void => this.#move(job, this.#tallyOf(queue, job));
    const queue: QueueTallies = { base, byName: new Map(), others: { count: 0, isWorkflow: false, onChange } };
    this.#queues.set(base, queue);
    this.#tallyCount += 1;
    return queue;
  }

  #addName({ base, byName, others }: QueueTallies, name: Bytes): Tally | undefined {
    if (this.#tallyCount >= TALLIES_MAX) return undefined;
    const tally = { count: 0, isWorkflow: this.declared.has(base + name), onChange: others.onChange };
    byName.set(name, tally);
    this.#tallyCount += 1;
    return tally;
  }

  #applyDeclarations(): void {
    this.#appliedDeclarations = this.declared.size;
    for (const { base, byName } of this.#queues.values())
      for (const [name, tally] of byName) if (this.declared.has(base + name)) this.#recognise(tally);
  }

  #recognise(tally: Tally): void {
    if (tally.isWorkflow) return;
    tally.isWorkflow = true;
    this.#workflowCount += tally.count;
  }
}
