/**
 * Any disk operation fails, alone or with those that follow. The affected calls are rejected with a code and have no
 * effect, all others are stored, and memory and disk stay consistent.
 */

import { describe, it } from "vitest";
import { REFUSALS, sweepFaults } from "./fault-sweep.ts";

describe.each(["always", "everysec", "no"] as const)("with %s", (fsync) => {
  it.each(REFUSALS)(
    "%s at single operations, or at several in a row, keeps memory and disk consistent",
    async (_, refuse) => {
      await sweepFaults(fsync, refuse, [
        { length: 1, step: 9 },
        { length: 3, step: 4 },
        { length: 7, step: 20 },
      ]);
    },
    60_000,
  );
});
