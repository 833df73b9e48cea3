/**
 * The parts of a run whose journal has been read, as its races and its ending use them.
 */

import type { Undos } from "../clean-up/undos.ts";
import type { StepTasks } from "../execution/step-tasks.ts";
import type { WaitingSteps } from "../execution/waiting-steps.ts";
import type { OpenedJournal, StepHost } from "../step-host.ts";
import type { Conditions } from "./conditions.ts";
import type { FailureCauses } from "./failure-causes.ts";
import type { OpenSteps } from "./open-steps.ts";
import type { SideCalls } from "./side-calls.ts";
import type { OutcomeQueue } from "./step-call.ts";
import type { RunState } from "./step-fate.ts";
import type { StepLedger } from "./step-ledger.ts";

/** The parts of one run. */
export interface RunParts {
  /** The job's ID. */
  readonly id: string;
  readonly host: StepHost;
  readonly opened: OpenedJournal;
  readonly state: RunState;
  readonly ledger: StepLedger;
  readonly tasks: StepTasks;
  readonly open: OpenSteps;
  readonly waiting: WaitingSteps;
  readonly outcomes: OutcomeQueue;
  readonly sideCalls: SideCalls;
  readonly undos: Undos;
  readonly conditions: Conditions;
  readonly causes: FailureCauses;
  /** Cancels the unfinished children of `context.children`, and resolves when they have ended. */
  stopOwnChildren(): Promise<void>;
}
