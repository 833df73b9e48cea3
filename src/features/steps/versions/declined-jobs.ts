/**
 * The jobs that were blocked after a worker's handler had returned.
 *
 * Such a handler has run its last lines, whose effects are outside any step. Each further try of the blocked job would
 * repeat them, so the worker blocks it again without calling the handler. The tries go on, because another worker may
 * have matching code.
 */

import { dropOldest } from "../../../core/support/drop-oldest.ts";
import type { Mismatch } from "../../job/blocked-state.ts";
import { readBlock } from "../blocking/block-state.ts";
import type { StepHost } from "../host/step-host.ts";
import { counterOf, type StepJournal } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import { lowestVersionOf } from "../state/workflow-version.ts";

/** How many jobs a worker remembers. It forgets the oldest first. */
const JOBS_MAX = 100_000;

/** For a job that another worker has freed meanwhile, which deleted the first description. */
const RETURNED_BEFORE =
  "This worker's handler did not match it and returned, so it waits for another worker, or for an operator to try it.";

/** No try or cancellation helps a handler that lacks a version, so those are remembered by the version. */
type Declined =
  { readonly reason: "version"; readonly lacks: number } | { readonly reason: "step"; readonly situation: string };

/** The declined jobs of one worker. */
export class DeclinedJobs {
  readonly #jobs = new Map<string, Declined>();

  has(id: string): boolean {
    return this.#jobs.size > 0 && this.#jobs.has(id);
  }

  add(id: string, { reason }: Mismatch, journal: StepJournal, isCancelled: boolean): void {
    if (reason === "version") this.#jobs.set(id, { reason, lacks: lowestVersionOf(journal) });
    else this.#jobs.set(id, { reason: "step", situation: situationOf(journal, isCancelled) });
    dropOldest(this.#jobs, JOBS_MAX);
  }

  /** Blocks a job again, or forgets it if the handler should be called. Returns whether the job was released. */
  async blockAgain(id: string, host: StepHost): Promise<boolean> {
    const { journal, cancel } = await host.open();
    const declined = this.#jobs.get(id);
    if (declined === undefined || !stillApplies(declined, journal, cancel !== undefined)) {
      this.#jobs.delete(id);
      return false;
    }
    const stored = readBlock(journal).blocked;
    const known = stored?.reason === "failing" ? undefined : stored;
    return await host.block(known ?? { reason: declined.reason, message: RETURNED_BEFORE }, cancel !== undefined);
  }
}

function stillApplies(declined: Declined, journal: StepJournal, isCancelled: boolean): boolean {
  if (declined.reason === "version") return lowestVersionOf(journal) >= declined.lacks;
  return situationOf(journal, isCancelled) === declined.situation;
}

/** Changes when an operator tries the job, when its steps are discarded, and when its undos need the handler. */
function situationOf(journal: StepJournal, isCancelled: boolean): string {
  const isDying = journal.fields.has(FIELD.dying);
  return [readBlock(journal).operatorTries, counterOf(journal, FIELD.epoch), isCancelled, isDying].join();
}
