/**
 * Data that only the fixtures of 0.12.0 have: a job with the `idempotencyKey` "event-1", a scheduler's job, and ages
 * and a rate without a unit.
 */

import { expect } from "vitest";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };

/** Checks that the key still drops its repeat, and that the stored times keep their meaning. */
export async function expectLastOptionsHold({ api }: Build, connection: string): Promise<void> {
  const queue = closing(new api.Queue("payments", { connection, logger }));
  expect((await queue.limits()).rate).toMatchObject({ max: 1000 });
  const ran = new Set<unknown>();
  const worker = closing(new api.Worker("payments", ({ data }) => void ran.add(data), { connection, logger }));
  await expect.poll(() => queue.getJobCounts("completed"), PATIENCE).toEqual({ completed: 2 });
  await worker.close();
  expect(ran).toEqual(new Set(["keyed", "scheduled"]));
  const repeat = await queue.add("charge", "repeat", { deduplication: { id: "event-1", ttl: "1d" } });
  expect(repeat.outcome).toBe("deduplicated");
  expect((await queue.doctor()).findings).toEqual([]);
}
