/** Data from options that no release after 0.12.0 accepts: `idempotencyKey`, and times without a unit. */

import { expect } from "vitest";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";
import { DECADES_MS } from "./sample-workflows.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };
const AGED = { removeOnComplete: { age: DECADES_MS }, removeOnFail: { age: DECADES_MS } };

/** The current types reject these options. */
const released = (options: object) => options as never;

export async function writeLastOptions({ api }: Build, connection: string): Promise<void> {
  const queue = new api.Queue("payments", { connection, logger });
  await queue.setRetention(released({ removeOnComplete: { age: 86_400 } }));
  await queue.setLimits(released({ rate: { max: 1000, duration: 60 } }));
  await queue.add("charge", "keyed", released({ ...AGED, idempotencyKey: "event-1", idempotencyKeyTTL: DECADES_MS }));
  const template = { name: "charge", data: "scheduled", opts: released(AGED) };
  await queue.upsertJobScheduler("monthly", { every: "1d", limit: 1, immediately: true }, template);
  await queue.close();
}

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
