/**
 * The versioned jobs for which a worker's handler has returned without declaring a version.
 *
 * Such a handler, as after a rollback to code without steps, has its effects outside any step. Each further try of the
 * blocked job would repeat them, so the worker blocks it again without calling the handler.
 */

import type { Mismatch } from "../../job/blocked-state.ts";
import type { StepHost } from "../step-host.ts";
import { RETURNED_WITHOUT_VERSION } from "./mismatch.ts";
import { WorkflowVersion } from "./workflow-version.ts";

/** How many jobs a worker remembers. It forgets the oldest first. */
const JOBS_MAX = 100_000;

/** The declined jobs of one worker. */
export class DeclinedJobs {
  readonly #ids = new Set<string>();

  has(id: string): boolean {
    return this.#ids.size > 0 && this.#ids.has(id);
  }

  noteBlocked(id: string, { message }: Mismatch): void {
    // A sandbox sends a copy.
    if (message !== RETURNED_WITHOUT_VERSION.message) return;
    const [oldest = id] = this.#ids.add(id);
    if (this.#ids.size > JOBS_MAX) this.#ids.delete(oldest);
  }

  /** Blocks a job again, unless an operator has overridden its version. Returns whether it was released. */
  async blockAgain(id: string, host: StepHost): Promise<boolean> {
    const { journal, cancel } = await host.open();
    const version = new WorkflowVersion();
    version.load(journal);
    if (!version.isMet) return await host.block(RETURNED_WITHOUT_VERSION, cancel !== undefined);
    this.#ids.delete(id);
    return false;
  }
}
