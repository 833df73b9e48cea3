/** The commands that create jobs. Their arguments include the new IDs. */

import type { Verb } from "./verbs.generated.ts";

export const ADDING: ReadonlySet<Verb> = new Set([
  "ADMIT",
  "CHILD",
  "ENQUEUE",
  "FADD",
  "FIRE",
  "FIRENOW",
  "FLOW",
  "GENQUEUE",
  "HOLD",
  "RELAY",
  "SCHEDULE",
  "SSTART",
]);
