/** Sets one value of a job's encoded options. */

import type { Bytes } from "../../protocol/bytes.ts";
import { ADMIT_LETTER_NAME, ADMIT_LETTERS } from "../../transition/spec-names.generated.ts";
import type { JobPlan } from "./job-options.ts";

/** Returns the plan with this value for a letter. A new letter goes where the server expects it. */
export function withLetter(plan: JobPlan, letter: string, value: Bytes): JobPlan {
  const at = [...plan.shape].filter((each) => ADMIT_LETTERS.indexOf(each) < ADMIT_LETTERS.indexOf(letter)).length;
  if (plan.shape[at] === letter) return { ...plan, values: plan.values.with(at, value) };
  const shape = plan.shape.slice(0, at) + letter + plan.shape.slice(at);
  return { ...plan, shape, namedShape: ADMIT_LETTER_NAME + shape, values: plan.values.toSpliced(at, 0, value) };
}
