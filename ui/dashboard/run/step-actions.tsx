/** The buttons for the selected step. */

import { Action } from "../dialog.tsx";
import { EndSleepForm, RetryFromStepForm, SendForm } from "../view/step-forms.tsx";
import type { Line } from "./line.ts";
import { isFunction } from "./segments.ts";

function actionOf({ job: { queue, id, run }, step, undo }: Line) {
  if (step === undefined) return undefined;
  const target = { queue, id, step: step.name };
  if (run.state === "dead" || run.state === "completed") {
    // A retry can start only from a step that the handler has named.
    if (step.name.startsWith("{")) return undefined;
    return { label: "Retry from here", opens: <RetryFromStepForm {...target} state={run.state} /> };
  }
  const open = undo ?? step;
  if (open.state !== "waiting" || open.limiter !== undefined) return undefined;
  if (open.kind === "wait")
    return {
      label: "Send message",
      opens: <SendForm queue={queue} id={id} jobName={run.name} names={step.for ?? []} />,
      isPrimary: true,
    };
  // Promoting a blocked job only tries it again.
  if (run.state !== "scheduled" || run.isBlocked || !(open.kind === "sleep" || isFunction(open))) return undefined;
  const label = open.kind === "sleep" ? "End sleep" : "End backoff";
  return { label, opens: <EndSleepForm {...target} label={label} /> };
}

export function StepActions({ line }: { line: Line }) {
  const action = actionOf(line);
  return action ? (
    <Action class={action.isPrimary ? "small primary" : "small"} opens={action.opens}>
      {action.label}
    </Action>
  ) : null;
}
