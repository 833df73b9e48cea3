/** Jobs that wait in place for a permit leave one of the worker's slots free. */

import { expect, it } from "vitest";
import type { Attempt } from "../../../../../src/features/worker/attempt/attempt.ts";
import { PermitState } from "../../../../../src/features/worker/attempt/permit-state.ts";
import { WaitingSlots } from "../../../../../src/features/worker/limits/waiting-slots.ts";

const running = () => ({ phase: "running" }) as Attempt;

it.each([
  [1, 1],
  [2, 1],
  [5, 4],
])("of %i slots, %i can wait, besides jobs that must", (size, waiting) => {
  const slots = new WaitingSlots();
  expect(Array.from({ length: 6 }, running).filter((job) => slots.take(job, size, "optional"))).toHaveLength(waiting);
  expect(slots.take(running(), size, "required")).toBe(true);
});

it("a job's calls share a slot until the last returns it, or the job ends", () => {
  const slots = new WaitingSlots();
  const take = (job: Attempt) => slots.take(job, 2, "optional");
  const [first, second] = [running(), running()];
  expect([take(first), take(first)]).toEqual([true, true]);
  slots.release(first);
  expect(take(second)).toBe(false);
  slots.release(first);
  expect(take(second)).toBe(true);
  second.phase = "settled";
  expect(take(first)).toBe(true);
});

it("waits add up, and extend the timeout once", () => {
  const permit = new PermitState();
  permit.excuse(30);
  permit.excuse(4);
  expect([permit.takeExcusedMs(), permit.takeExcusedMs()]).toEqual([34, 0]);
});
