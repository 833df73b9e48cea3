/** Tells whether a retry is a rerun, whose handler may replace the children of `children.run`. */

import type { Engine } from "../../../core/engine/engine.ts";
import { FROM_CLEAN_UP } from "../../../protocol/shared-values.ts";
import type { JobPlace } from "../../command/job-place.ts";
import { predates } from "../../flow/read/child-stamp.ts";
import { FIELD, readOwnChildren, StepCommands, type StepJournal } from "../../steps/reading.ts";

/** Whether the retry that is marked in a journal starts from a step, or repeats a job that had completed. */
export function startsRerun({ fields }: Pick<StepJournal, "fields">): boolean {
  const from = fields.get(FIELD.from);
  return from === undefined ? fields.get(FIELD.retry) === "completed" : from !== FROM_CLEAN_UP;
}

/**
 * Whether the retry of a dead workflow must leave its children to its handler: it starts from a step, or an earlier
 * one did, and the job still has an unfinished child from before that.
 */
export async function mayReplaceChildren(engine: Engine, job: JobPlace, fromStep?: string): Promise<boolean> {
  if (fromStep !== undefined) return true;
  const [from, rerunToken] = await new StepCommands(engine, job).readFields([FIELD.from, FIELD.rerunToken]);
  if (from !== undefined && from !== FROM_CLEAN_UP) return true;
  if (rerunToken === undefined) return false;
  const children = await readOwnChildren(engine, job, "open", "failed");
  return children.some((child) => predates(child, Number(rerunToken)));
}
