/** Injects a disk error at every operation of one workload. */

import { expect } from "vitest";
import { followWithFaults, type StoreMode } from "./broken-runs.ts";
import { type DiskFault, type DiskOperation, diskError } from "./torn-disk.ts";
import { WORKLOAD } from "./workload.ts";

/** Bytes of journals with which a snapshot is written: all the time. */
const OFTEN = 600;

/** Returns the fault for the `nth` consecutive failing operation, counted from 0. */
export type Rejection = (what: DiskOperation, bytes: number, nth: number) => DiskFault;

/** The faults by name: a full device, a partial write and an I/O error. */
export const DISK_FAULTS: readonly (readonly [string, Rejection])[] = [
  ["a full device", (what, bytes, nth) => (what === "write" && nth === 0 ? Math.ceil(bytes / 2) : diskError("ENOSPC"))],
  ["an error of the device", () => diskError("EIO")],
];

/** Repeats the workload with `length` consecutive failing operations, starting at every `step`th. */
export async function sweepFaults(
  mode: StoreMode,
  reject: Rejection,
  rows: readonly { readonly length: number; readonly step: number }[],
): Promise<void> {
  const base = { ...mode, workload: WORKLOAD, compactBytesMin: OFTEN };
  const { operations, refused, snapshots } = await followWithFaults({ ...base, fault: () => undefined });
  expect(refused).toBe(0);
  expect(snapshots).toBeGreaterThan(1);
  let hits = 0;
  for (const { length, step } of rows) {
    for (let first = 1; first <= operations; first += step) {
      const fault = (at: number, what: DiskOperation, bytes: number) =>
        at >= first && at < first + length ? reject(what, bytes, at - first) : undefined;
      try {
        hits += (await followWithFaults({ ...base, fault })).refused;
      } catch (error) {
        throw new Error(`operations ${first} to ${first + length - 1} were refused`, { cause: error });
      }
    }
  }
  expect(hits).toBeGreaterThan(0);
}
