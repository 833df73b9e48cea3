/** What the steps of an attempt need from their worker. */

import type { ThrottledLog } from "../../../core/support/throttled-log.ts";
import type { Mismatch, TriesStopped } from "../../job/blocked-state.ts";
import type { DeclinedJobs, JournalCache } from "../../steps/hosting.ts";
import type { Attempt } from "../attempt/attempt.ts";
import type { Workflows } from "../attempt/workflows.ts";
import type { HandlerParts } from "../handler/hosted-run.ts";
import type { OutgoingWriter } from "./outgoing-writer.ts";

/** A worker as its workflows see it. */
export interface WorkflowParts extends HandlerParts {
  readonly workflows: Workflows & WorkflowServices;
}

/** What the workflows of one worker share (workflow-runner.ts). */
export interface WorkflowServices {
  readonly outgoing: OutgoingWriter;
  readonly declined: DeclinedJobs;
  readonly journals: JournalCache;
  /** Warns of blocked jobs at most once a minute for each reason, for each reason why tries stop, and if cancelled. */
  readonly blockLog: ThrottledLog<Mismatch["reason"] | TriesStopped | "cancelled">;
  extendTimeout(attempt: Attempt, stepsMs: number): void;
}
