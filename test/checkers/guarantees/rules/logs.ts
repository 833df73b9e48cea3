/** The promise of docs/operate/monitoring.md: a logger gets nothing that is attached to a handler's error. */

import type { Facts } from "../facts.ts";

export function* logsHoldNoSecret(facts: Facts): Iterable<string> {
  for (const { worker, line } of facts.eventsOf("leak")) yield `${worker} logged a secret: ${line}`;
}
