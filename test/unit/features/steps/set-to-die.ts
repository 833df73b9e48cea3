/** Worker options for tests of what follows when errors end a workflow that has undos or children. */

import type { WorkerOptions } from "../../../../src/index.ts";

/** Gives the workflows with these names `ifExhausted: "dead"`. The default is `flow`. */
export function setToDie(...names: string[]): Pick<WorkerOptions, "workflows"> {
  const entries = (names.length === 0 ? ["flow"] : names).map((name) => [name, { ifExhausted: "dead" }] as const);
  return { workflows: Object.fromEntries(entries) };
}
