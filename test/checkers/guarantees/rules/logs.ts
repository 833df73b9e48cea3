/** What may reach a logger. */

import type { Facts } from "../facts.ts";
import { takesDefinition } from "../program.ts";

/** The promise of docs/operate/monitoring.md: a logger gets nothing that is attached to a handler's error. */
export function* logsHoldNoSecret(facts: Facts): Iterable<string> {
  for (const { worker, line } of facts.eventsOf("leak")) yield `${worker} logged a secret: ${line}`;
}

/** A producer warns of missing limits only if a worker lacks the definition. */
export function* limitsWarningsAreTrue(facts: Facts): Iterable<string> {
  const steps = [...facts.program.setup, ...facts.program.steps];
  for (const { queue } of facts.eventsOf("limits missing")) {
    if (steps.some((step) => step.do === "work" && step.queue === queue && !takesDefinition(step))) continue;
    yield `the producer of ${queue} warned of missing limits, although all its workers have the definition`;
  }
}
