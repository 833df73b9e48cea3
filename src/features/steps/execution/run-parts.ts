/** The parts of a run whose journal has been read, as its races and its ending use them. */

import type { OpenedJournal, StepHost } from "../host/step-host.ts";
import type { Conditions } from "../state/conditions.ts";
import type { FailureCauses } from "../state/failure-causes.ts";
import type { SideCalls } from "../state/side-calls.ts";
import type { OutcomeQueue } from "../state/step-call.ts";
import type { RunState } from "../state/step-fate.ts";
import type { StepLedger } from "../state/step-ledger.ts";
import type { OpenSteps } from "./open-steps.ts";
import type { StepTasks } from "./step-tasks.ts";
import type { Undos } from "./undos.ts";
import type { WaitingSteps } from "./waiting-steps.ts";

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
