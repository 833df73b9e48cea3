/** The version that a handler declares with `step.version`, and the one on which its job started. */

import { type Change, counterOf, type Journal } from "../journal/journal.ts";

/** The journal field with the version on which the job started. It is absent for version 0. */
export const STARTED_ON = "w:version";

/** The field with the lowest version that may run the job, if a restart or an operator has set one. */
export const LOWEST_VERSION = "w:lowest";

/** Whether a job has ever stored a version. The server notes that in its options, so that every claim shows it. */
export function isVersioned(opts: string): boolean {
  return opts.includes('"versioned":1');
}

/** The versions of one run. */
export class WorkflowVersion {
  /** `undefined` until the handler calls `step.version`, and 0 if that call was invalid. */
  declared: number | undefined;
  startedOn = 0;
  /** The lowest version that may run the job. */
  lowest = 0;
  /** The run belongs to `checkReplay`. It ends once the handler has called the stored steps, and starts nothing. */
  isCheck = false;

  /** Whether the handler must match the stored steps. Otherwise the engine guesses what changed code means. */
  get isStrict(): boolean {
    return this.declared !== undefined || this.lowest > 0 || this.isCheck;
  }

  /** Whether the handler may run the job. */
  get isMet(): boolean {
    return (this.declared ?? 0) >= this.lowest;
  }

  /** Whether the job started on a declared version. Its cancellation then lasts, and all its waits are stored. */
  get isNumbered(): boolean {
    return this.startedOn > 0 && this.isStrict;
  }

  load(journal: Journal): void {
    this.startedOn = counterOf(journal, STARTED_ON);
    this.lowest = journal.fields.has(LOWEST_VERSION) ? counterOf(journal, LOWEST_VERSION) : this.startedOn;
  }

  /** Gives a job that has not started the declared version, and returns the changes to store. */
  start({ fields, entries }: Journal): Change[] {
    // After a restart, the only write so far can be that of a worker which found its version too low.
    const hasStarted = entries.size > 0 || (fields.has("writes") && !fields.has(LOWEST_VERSION));
    if (this.startedOn > 0 || hasStarted) return [];
    this.startedOn = this.declared ?? 0;
    const started: Change = [STARTED_ON, String(this.startedOn)];
    return fields.has(LOWEST_VERSION) ? [started, [LOWEST_VERSION, ""]] : [started];
  }
}
