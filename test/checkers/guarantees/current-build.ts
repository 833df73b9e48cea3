/** Checks this checkout's build. `ECHOMQ_SEED` chooses other programs, and `ECHOMQ_PROGRAMS` how many. */

import { SEED } from "../../support/random/seed.ts";
import { programFor } from "./checker.ts";
import type { Program } from "./program.ts";
import type { Target } from "./target.ts";

export function* randomPrograms(target: Target, countDefault: number): Iterable<Program> {
  for (const seed of randomSeeds(countDefault)) yield programFor(target, seed);
}

export function* randomSeeds(countDefault: number): Iterable<number> {
  const count = Number(process.env["ECHOMQ_PROGRAMS"] ?? countDefault);
  if (!Number.isInteger(count) || count < 1) throw new TypeError("ECHOMQ_PROGRAMS must be a positive integer");
  for (let at = 0; at < count; at++) yield SEED * 100_000 + at;
}
