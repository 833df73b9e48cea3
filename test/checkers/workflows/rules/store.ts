/** A run acts on what the store has now, whatever its worker has cached from before a failover or a retry. */

import type { Outcome, Stored } from "../history.ts";
import { inline } from "../program-text.ts";
import type { Rule } from "./rule.ts";

export const outcomesAreThoseOfTheStore: Rule = function* (facts) {
  for (const { run, step, outcome, stored } of facts.inRound("got")) {
    if (stored !== undefined && /^(?:run|sleep|wait|call)\d/.test(step) && !agrees(step, outcome, stored))
      yield `${run} got ${inline(outcome)} for ${step}, but the store has ${inline(stored)}`;
  }
};

export const storedStepsDoNotRun: Rule = function* (facts) {
  for (const { execution, stored } of facts.inRound("begin")) {
    if (stored !== undefined && !["absent", "waiting"].includes(stored.state))
      yield `${execution} began, but the store has ${inline(stored)}`;
  }
};

function agrees(step: string, outcome: Outcome, { state, result = "null" }: Stored): boolean {
  // A step that is called after a cancellation or a lost race can throw without being stored.
  if ("error" in outcome) return outcome.error === "step_failed" ? state === "failed" : state !== "completed";
  const value = step.startsWith("wait") ? (outcome.value as { data?: unknown } | null)?.data : outcome.value;
  // A codec's header can precede the JSON.
  return ["completed", "timed_out"].includes(state) && result.endsWith(JSON.stringify(value ?? null));
}
