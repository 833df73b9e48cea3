import { expect, test } from "vitest";
import { PREFETCH_MAX } from "../../../../../src/core/support/defaults.ts";
import { PrefetchSizer } from "../../../../../src/features/worker/claim/prefetch-size.ts";

/** Look-ahead after so many runs of one length. */
function after(runMs: number, options: { concurrency?: number; most?: number; runs?: number } = {}): number {
  const sizer = new PrefetchSizer(options.most ?? PREFETCH_MAX);
  for (let run = 0; run < (options.runs ?? 50); run++) sizer.note(runMs);
  return sizer.size(options.concurrency ?? 1);
}

test("nothing is prefetched before the first handler has finished", () => {
  expect(new PrefetchSizer(PREFETCH_MAX).size(10)).toBe(0);
});

test("fast handlers prefetch 25 times the concurrency, up to 256", () => {
  expect([1, 4, 8, 10, 1000].map((concurrency) => after(0, { concurrency }))).toEqual([25, 100, 200, 250, 256]);
});

test("only jobs that could start within 5 ms are prefetched", () => {
  expect([0.5, 1, 2, 4, 4.9].map((ms) => after(ms))).toEqual([10, 5, 2, 1, 1]);
  expect(after(2, { concurrency: 10 })).toBe(25);
});

test("slow handlers prefetch nothing", () => {
  expect(after(5, { concurrency: 100 })).toBe(0);
  expect(after(1000)).toBe(0);
});

test("the option caps prefetch, and 0 disables it", () => {
  expect(after(0, { concurrency: 50, most: 10 })).toBe(10);
  expect(after(0, { most: 0 })).toBe(0);
});

test("after a job waited too long, prefetch resumes only after fast runs", () => {
  const sizer = new PrefetchSizer(PREFETCH_MAX);
  sizer.note(0);
  sizer.tooSlow();
  expect(sizer.size(1)).toBe(0);
  for (let run = 0; run < 30; run++) sizer.note(0);
  expect(sizer.size(1)).toBeGreaterThan(0);
});
