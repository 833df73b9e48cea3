/** Explains why the replacement of a cancelled job has not started. */

import type { Engine } from "../../core/engine/engine.ts";
import { isUnfinished, type JobPlace, readFields } from "../command/job-place.ts";
import { readOutline } from "../steps/journal/journal-reader.ts";
import { StepCommands } from "../steps/journal/step-commands.ts";
import { listSteps } from "../steps/operator/read-steps.ts";
import type { Reason } from "./explain-reasons.ts";

/** Puts the cancelled job first among the reasons, if `job` replaces one that has not ended. */
export async function withReplacedJob(engine: Engine, job: JobPlace, reasons: Reason[]): Promise<Reason[]> {
  const [id] = await readFields(engine, job, "replaces");
  if (id === undefined) return reasons;
  const replaced = { id, queueName: job.queueName };
  if (!isUnfinished((await readFields(engine, replaced, "state"))[0])) return reasons;
  const read = await readOutline(new StepCommands(engine, replaced), "headers");
  const steps = read === "gone" ? [] : listSteps(read.journal);
  const undo = steps.find(({ kind, state, failures }) => kind === "undo" && state === "waiting" && failures.length > 0);
  const failingUndo = undo && { step: undo.name, error: undo.failures.at(-1)?.error.message ?? "" };
  const others = reasons.filter((reason) => reason.kind !== "next" && !(reason.kind === "follows" && reason.id === id));
  return [{ kind: "follows", id, isCancelled: true, failingUndo }, ...others];
}
