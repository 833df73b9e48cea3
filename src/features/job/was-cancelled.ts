/** Tells a cancellation from a failure, which the outcome of a dead job does not. */

import type { Engine } from "../../core/engine/engine.ts";
import { beforeTimeout } from "../../core/support/timeout-after.ts";
import { causeInText } from "../../transition/store/facts.ts";
import type { JobPlace } from "../command/job-place.ts";
import { readMarks } from "./job-marks.ts";

/** How long the read may delay the news of the death. */
const READ_MS_MAX = 500;

/** Never rejects. Of a job that is deleted or cannot be read, only the error is known. */
export async function wasCancelled(engine: Engine, job: JobPlace, error: string): Promise<boolean> {
  const reading = readMarks(engine, job).catch(() => undefined);
  const marks = (await beforeTimeout(engine.ports.clock, reading, READ_MS_MAX)) ? await reading : undefined;
  if (marks?.state !== "dead") return causeInText(error) === "requested";
  return marks.stopCause !== undefined && marks.stopCause !== "deadline";
}
