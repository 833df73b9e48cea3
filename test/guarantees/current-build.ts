/** Checks this checkout's build. `ECHOMQ_SEED` chooses other programs, and `ECHOMQ_PROGRAMS` how many. */

import { SEED } from "../random/seed.ts";
import { programFor } from "./checker.ts";
import type { Program } from "./program.ts";
import type { Target } from "./target.ts";

export function* randomPrograms(target: Target, countDefault: number): Iterable<Program> {
  const count = Number(process.env["ECHOMQ_PROGRAMS"] ?? countDefault);
  if (!Number.isInteger(count) || count < 1) throw new TypeError("ECHOMQ_PROGRAMS must be a positive integer");
  for (let at = 0; at < count; at++) yield programFor(target, SEED * 100_000 + at);
}
