/**
 * A workflow's record of the jobs below the children without steps that it cancels.
 *
 * Cancelling such a child deletes its list of children. The copy in the workflow's journal lets a later run find them.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { isServerFull } from "../../../core/support/server-trouble.ts";
import { bytesOf, textOf } from "../../../protocol/bytes.ts";
import { childrenKey, stepsKey } from "../../../transition/store/keys.ts";
import { pairsOf } from "../../command/command-reply.ts";
import { type JobPlace, keyOf, readEach, readFields } from "../../command/job-place.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { childOf, isOwnChild, placeOf } from "../../flow/read/flow-children.ts";
import { unrecordedCause } from "../../job/job-marks.ts";
import type { Stop } from "../../job/stop-cause.ts";
import type { Change } from "../../steps/editing.ts";
import { PREFIX, StepCommands } from "../../steps/reading.ts";

/** What is recorded of one cancelled job. */
export interface CancelledJob extends Stop {
  readonly children: readonly JobPlace[];
  /** The last error of a job that a deadline has cancelled. That deletes a waiting job, and its error with it. */
  readonly lastError?: string | undefined;
}

/** Reads and writes the records of one workflow. */
export class CancelledTree {
  readonly engine: Engine;
  readonly workflow: JobPlace;
  readonly #save: (change: Change) => Promise<void>;

  /** The workflow's own run passes `save`, whose writes a full server accepts. */
  constructor(engine: Engine, workflow: JobPlace, save?: (change: Change) => Promise<void>) {
    this.engine = engine;
    this.workflow = workflow;
    this.#save = save ?? ((change) => this.#saveWithoutLease(change));
  }

  async read({ id }: JobPlace): Promise<CancelledJob | undefined> {
    const [stored] = await new StepCommands(this.engine, this.workflow).readFields([PREFIX.below + id]);
    if (stored === undefined) return undefined;
    const record = JSON.parse(textOf(stored)) as Omit<CancelledJob, "cause">;
    return { cause: unrecordedCause(record.reason), ...record };
  }

  /** The IDs of the jobs that have a record. */
  async readIds(): Promise<Set<string>> {
    const fields = await new StepCommands(this.engine, this.workflow).listFields();
    return new Set(fields.flatMap((field) => (field.startsWith(PREFIX.below) ? field.slice(PREFIX.below.length) : [])));
  }

  /** A job and its recorded descendants. */
  async readFamily(job: JobPlace): Promise<JobPlace[]> {
    const family = new Map([[keyOf(job), job]]);
    for (const each of family.values()) {
      for (const child of (await this.read(each))?.children ?? []) family.set(keyOf(child), child);
    }
    return [...family.values()];
  }

  /** Adds to a job's record, and returns all its children. A running job may still add some, so it always gets one. */
  async add(
    job: JobPlace,
    { cause, reason, children, lastError }: CancelledJob,
    isRunning: boolean,
  ): Promise<JobPlace[]> {
    const record = await this.read(job);
    const known = record?.children;
    const error = lastError ?? record?.lastError;
    const all = [...new Map([...(known ?? []), ...children].map((child) => [keyOf(child), child])).values()];
    if (all.length > (known?.length ?? 0) || (isRunning && known === undefined) || error !== record?.lastError) {
      const value = bytesOf(JSON.stringify({ cause, reason, children: all, lastError: error }));
      await this.#save([`${PREFIX.below}${job.id}`, value]).catch((error: unknown) => {
        // A full server must not keep a job without children from being cancelled.
        if (all.length > 0 || !isServerFull(error)) throw error;
      });
    }
    return all;
  }

  async #saveWithoutLease([field, value]: Change): Promise<void> {
    const key = stepsKey(new QueueKeys(this.workflow.queueName).row(this.workflow.id));
    await this.engine.command(["HSET", key, field, value]);
    // The write must not leave a journal behind for a workflow that has just been deleted.
    const [steps] = await readFields(this.engine, this.workflow, "steps");
    if (steps === undefined) await this.engine.command(["HDEL", key, field]);
  }
}

/** Reads the children that a job has added. The list is read with one command, which is sent at once. */
export async function readAddedChildren(engine: Engine, { id, queueName }: JobPlace): Promise<JobPlace[]> {
  const entries = pairsOf(await engine.command(["HGETALL", childrenKey(new QueueKeys(queueName).row(id))]));
  const children = [...entries].map((entry) => childOf(engine, queueName, entry));
  const own = await readEach(children, async (child) => ((await isOwnChild(engine, child)) ? placeOf(child) : []));
  return own.flat();
}
