/**
 * Faults and power cuts at every single operation, for any number in a row, and with every possible outcome of a cut.
 */

import { describe, expect, it } from "vitest";
import { createRandom } from "../../../../../src/integrations/testing/test-ports.ts";
import { rounds } from "../../../../support/random/rounds.ts";
import { breakEverywhere, STORE_MODES } from "./broken-runs.ts";
import { DISK_FAULTS, sweepFaults } from "./fault-sweep.ts";
import { WORKLOAD } from "./workload.ts";

describe.each(STORE_MODES)("with fsync $fsync, and values on disk from $storedFromBytes bytes", (mode) => {
  it.each(DISK_FAULTS)(
    "%s at any operation, or at several in a row, keeps memory and disk consistent",
    async (_, reject) => {
      const rows = [1, 2, 3, 7, 20].map((length) => ({ length, step: length < 4 ? 1 : 2 }));
      await sweepFaults(mode, reject, rows);
    },
    600_000,
  );

  it("loses nothing in random power cuts during snapshots", async () => {
    let snapshots = 0;
    for (let seed = 1; seed <= rounds(10); seed++) {
      const random = createRandom(seed);
      const workload = [...WORKLOAD, ...WORKLOAD.slice(2)];
      const report = await breakEverywhere({ ...mode, workload, compactBytesMin: 300 * seed, cutsMax: 20, random });
      expect(report.operations, `seed ${seed}`).toBeGreaterThan(30);
      snapshots += report.snapshots;
    }
    expect(snapshots).toBeGreaterThan(5);
  }, 600_000);
});

it("loses nothing with fsync always, for every possible outcome of a power cut", async () => {
  // A job is added; it is claimed beside another write. More blocks would have more ways than can be gone through.
  const workload = [WORKLOAD[0], WORKLOAD[2]].filter((step) => step !== undefined);
  const plan = { workload, fsync: "always", compactBytesMin: 2 ** 40, cutsMax: 20_000 } as const;
  expect((await breakEverywhere(plan)).isExhaustive).toBe(true);
}, 1_200_000);
