/** Warns of limiters that share a name, and therefore their usage, but not their limits. */

import type { Engine } from "../../core/engine/engine.ts";
import type { PermitSource } from "./permit.ts";

/** The most names that are remembered for one connection. */
const NAMES_MAX = 1000;

/** The first open limiter of each name. */
const byEngine = new WeakMap<Engine, Map<string, PermitSource>>();

/** Compares only within a process, because processes differ during every deploy that changes a limit. */
export function warnOfConflictingLimits(source: PermitSource): void {
  const { engine, settings } = source;
  const known = byEngine.get(engine) ?? new Map<string, PermitSource>();
  const first = known.get(settings.name);
  if (first === undefined || first.local.isClosed()) {
    if (known.size >= NAMES_MAX) known.clear();
    byEngine.set(engine, known.set(settings.name, source));
  } else if (limitsOf(first) !== limitsOf(source)) {
    const problem = "another limiter has this name but different limits, so neither is reliable";
    first.log.warn("conflict", `${problem}. Give each set of limits its own name.`);
  }
}

function limitsOf({ settings: { concurrency, rates } }: PermitSource): string {
  const each = rates.flatMap((_, at) => (at % 4 === 0 ? rates.slice(at, at + 4).join() : []));
  return [concurrency, ...each.sort()].join(" ");
}
