/**
 * The parts of a run whose journal has been read, as its races and its ending use them.
 */

import type { Conditions } from "./conditions.ts";
import type { FailureCauses } from "./failure-causes.ts";
import type { OpenSteps } from "./open-steps.ts";
import type { Circumstances } from "./step-fate.ts";
import type { OpenedJournal, StepHost } from "./step-host.ts";
import type { StepLedger } from "./step-ledger.ts";
import type { StepTasks } from "./step-tasks.ts";
import type { Undos } from "./undos.ts";

/** The parts of one run. */
export interface RunParts {
  /** The job's ID. */
  readonly id: string;
  readonly host: StepHost;
  readonly opened: OpenedJournal;
  readonly state: Circumstances;
  readonly ledger: StepLedger;
  readonly tasks: StepTasks;
  readonly open: OpenSteps;
  readonly undos: Undos;
  readonly conditions: Conditions;
  readonly causes: FailureCauses;
  /** Cancels the unfinished children of `context.children`, and resolves when they have ended. */
  stopOwnChildren(): Promise<void>;
  /** Whether every step has ended or is held. */
  isQuiet(): boolean;
  /** Changes the phase, and resolves when the steps that it lets go on have ended. */
  enter(phase: "ending" | "undoing"): Promise<void>;
}
