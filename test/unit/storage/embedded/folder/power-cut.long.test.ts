/**
 * The power is cut at every operation of a store on its disk, in every way that this may end (torn-disk.ts), and the
 * process is killed there: whatever was acknowledged and safe is there again, and nothing that never was.
 */

import { expect, it } from "vitest";
import { createRandom } from "../../../../../src/integrations/testing/test-ports.ts";
import { breakEverywhere, STORE_MODES } from "./broken-runs.ts";
import { WORKLOAD } from "./workload.ts";

/** A snapshot is never written, or all the time. */
const NEVER = 2 ** 40;
const OFTEN = 600;

it("loses no acknowledged write with fsync always, for any outcome of a power cut", async () => {
  const plan = { workload: WORKLOAD, fsync: "always", compactBytesMin: NEVER, cutsMax: 60 } as const;
  const report = await breakEverywhere(plan);
  expect(report.operations).toBeGreaterThan(20);
  expect(report.images).toBeGreaterThan(100);
}, 60_000);

it.each(STORE_MODES)(
  "loses nothing while a snapshot replaces journals, with fsync $fsync and values on disk from $storedFromBytes bytes",
  async (mode) => {
    const random = createRandom(7);
    const report = await breakEverywhere({ ...mode, workload: WORKLOAD, compactBytesMin: OFTEN, cutsMax: 5, random });
    expect(report.operations).toBeGreaterThan(40);
    expect(report.snapshots).toBeGreaterThan(1);
  },
  60_000,
);

it("the power-cut test detects a disk that ignores syncs", async () => {
  const workload = WORKLOAD.slice(0, 3);
  const plan = { workload, fsync: "always", compactBytesMin: NEVER, cutsMax: 20, lies: true } as const;
  await expect(breakEverywhere(plan)).rejects.toThrow(/what it held after \d calls/);
});
