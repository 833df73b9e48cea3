/**
 * Any disk operation fails, alone or with those that follow. The affected calls are rejected with a code and have no
 * effect, all others are stored, and memory and disk stay consistent.
 */

import { describe, it } from "vitest";
import { STORE_MODES } from "./broken-runs.ts";
import { DISK_FAULTS, sweepFaults } from "./fault-sweep.ts";

describe.each(STORE_MODES)("with fsync $fsync, and values on disk from $storedFromBytes bytes", (mode) => {
  it.each(DISK_FAULTS)(
    "%s at single operations, or at several in a row, keeps memory and disk consistent",
    async (_, reject) => {
      await sweepFaults(mode, reject, [
        { length: 1, step: 9 },
        { length: 3, step: 4 },
        { length: 7, step: 20 },
      ]);
    },
    60_000,
  );
});
