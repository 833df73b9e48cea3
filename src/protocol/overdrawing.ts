/** The commands that a full server accepts if their arguments start with `overdraw <time>` (docs/protocol/calls.md). */

import type { Verb } from "./verbs.generated.ts";

export const OVERDRAWING: ReadonlySet<Verb> = new Set(["ADMIT", "CHILD", "EXPECT", "FADD", "HOLD", "SSEND"]);
