/**
 * The entry file for definitions and for a handler's context: the object `step`, its types and its errors. It must not
 * load the loop of a run, because a web page may import `defineQueue`.
 */

export { withoutInvalid } from "./contract/invalid-options.ts";
export { refusalInJobs } from "./contract/needs-deploy.ts";
export type {
  RaceBranches,
  RaceResult,
  Step,
  StepCallOptions,
  StepContext,
  StepMessage,
  StepRunOptions,
  StepSendOptions,
  StepWaitOptions,
  Undo,
  UndoContext,
} from "./contract/step.ts";
export type { ChildrenRequest, EndedChildWait } from "./contract/step-request.ts";
export type { WorkflowStep } from "./contract/workflow-step.ts";
export { RunningStep } from "./execution/running-step.ts";
export { messageRulesOf } from "./host/outgoing.ts";
export type { StepHandler } from "./host/step-handler.ts";
export { findStop, isInterruption } from "./journal/step-errors.ts";
export type { IfWorkflow, MessageData, MessageName, Workflow, WorkflowTag } from "./messages/workflow-types.ts";
export { handlerSteps } from "./methods/handler-steps.ts";
export type { Ending } from "./state/step-call.ts";
export { isVersioned } from "./state/workflow-version.ts";
