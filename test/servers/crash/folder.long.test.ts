/**
 * Processes that work on a folder are killed at random times, and nothing acknowledged is lost.
 */

import { afterAll, beforeAll, expect, it } from "vitest";
import { type BuiltChild, buildChild } from "./build-child.ts";
import { liveAndDie } from "./folder-lives.ts";

let child: BuiltChild;

beforeAll(async () => {
  child = await buildChild();
});

afterAll(() => child?.remove());

it("folders survive three hundred kills during writes", async () => {
  const { killed, killedOpening, killedCompacting, added, ended } = await liveAndDie({ child, lives: 300, seed: 11 });
  expect(killed).toBe(300);
  // Most of them got to work, and not all.
  expect(killedOpening).toBeGreaterThan(0);
  expect(killedOpening).toBeLessThan(100);
  expect(killedCompacting).toBeGreaterThan(0);
  expect(added).toBeGreaterThan(2000);
  expect(ended).toBeGreaterThan(1000);
}, 600_000);

it("folders that keep every value on disk survive kills during snapshots, in each fsync mode", async () => {
  let killsInSnapshots = 0;
  for (const fsync of ["always", "everysec", "no"] as const) {
    const { killedCompacting, ended } = await liveAndDie({ child, lives: 50, seed: 23, fsync, storedFromBytes: 1 });
    expect(ended, fsync).toBeGreaterThan(100);
    killsInSnapshots += killedCompacting;
  }
  // Less than one kill in ten hits a snapshot, so a single mode can have none.
  expect(killsInSnapshots).toBeGreaterThan(0);
}, 600_000);

it("the kill test detects a store that acknowledges before it writes", async () => {
  await expect(liveAndDie({ child, lives: 30, seed: 5, lies: true })).rejects.toThrow(/fault JOB\w+ is \w+, not/u);
});
