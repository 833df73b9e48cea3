import { expect, test } from "vitest";
import { PREFETCH_MAX } from "../../../../../src/core/support/defaults.ts";
import { PrefetchSizer } from "../../../../../src/features/worker/claim/prefetch-size.ts";
import { PREFETCH_WINDOW_MS } from "../../../../../src/protocol/shared-values.ts";

/** Look-ahead after so many runs of one length. */
function after(
  runMs: number,
  options: { concurrency?: number; busy?: number; most?: number; runs?: number } = {},
): number {
  const sizer = new PrefetchSizer(options.most ?? PREFETCH_MAX);
  for (let run = 0; run < (options.runs ?? 50); run++) sizer.note(runMs);
  return sizer.size(options.concurrency ?? 1, options.busy ?? 0);
}

test("nothing is prefetched before the first handler has finished", () => {
  expect(new PrefetchSizer(PREFETCH_MAX).size(10, 10)).toBe(0);
});

test("fast handlers prefetch 25 times the concurrency, up to 256", () => {
  expect([1, 4, 8, 10, 1000].map((concurrency) => after(0, { concurrency }))).toEqual([25, 100, 200, 250, 256]);
});

test("only jobs that could start within 5 ms are prefetched", () => {
  expect([0.5, 1, 2, 4, 4.9].map((ms) => after(ms))).toEqual([10, 5, 2, 1, 1]);
  expect(after(2, { concurrency: 10 })).toBe(25);
});

test("slow handlers prefetch by how often a busy slot frees", () => {
  const sizeAt = (busy: number) => after(20, { concurrency: 10_000, busy, runs: 10_000 });
  expect([0, 3, 4, 10, 20, 200, 10_000].map(sizeAt)).toEqual([0, 0, 1, 4, 7, 57, 256]);
});

function warm(runMs: number): PrefetchSizer {
  const sizer = new PrefetchSizer(PREFETCH_MAX);
  for (let run = 0; run < 1000; run++) sizer.note(runMs);
  return sizer;
}

test.each([
  { runMs: 20, concurrency: 20, windowMs: 0, size: 7 },
  { runMs: 24, concurrency: 20, windowMs: 6, size: 7 },
  { runMs: 200, concurrency: 100, windowMs: 10, size: 7 },
  { runMs: 200, concurrency: 20, windowMs: 50, size: 7 },
  { runMs: 100, concurrency: 8, windowMs: 25, size: 3 },
  { runMs: 100, concurrency: 3, windowMs: 25, size: 0 },
  { runMs: 1000, concurrency: 40, windowMs: 50, size: 3 },
  { runMs: 1000, concurrency: 19, windowMs: 50, size: 0 },
])("$concurrency handlers of $runMs ms prefetch $size jobs", ({ runMs, concurrency, windowMs, size }) => {
  const sizer = warm(runMs);
  expect([sizer.longWindowMs(concurrency), sizer.size(concurrency, concurrency)]).toEqual([windowMs, size]);
});

test("while a long window gets no job, the short one is used, for ever more runs", () => {
  const sizer = warm(40);
  const sizesAfterFailure = (runs: number) => {
    sizer.noteRequest({ isLong: true, hasPrefetched: false });
    return Array.from({ length: runs }, () => {
      const size = sizer.size(20, 20);
      sizer.noteRequest({ isLong: false, hasPrefetched: true });
      sizer.note(40);
      return size;
    });
  };
  expect(sizesAfterFailure(2)).toEqual([4, 7]);
  expect(sizesAfterFailure(4)).toEqual([4, 4, 4, 7]);
  sizer.noteRequest({ isLong: false, hasPrefetched: false });
  expect(sizer.size(20, 20)).toBe(7);
});

test("a long window ends within the time that a pause waits, also over a slow link", () => {
  const sizer = warm(200);
  expect([sizer.startLimitMs(0), sizer.startLimitMs(50)]).toEqual([20, 150]);
  for (let call = 0; call < 100; call++) sizer.noteRoundTrip(100);
  expect([sizer.startLimitMs(50), sizer.size(20, 20)]).toEqual([PREFETCH_WINDOW_MS, 7]);
});

test("beside a listener or limit, a worker whose slots free very often prefetches nothing", () => {
  const sizer = warm(20);
  sizer.noteState("denied");
  expect([sizer.size(20, 20), sizer.size(200, 200)]).toEqual([7, 0]);
});

test("slow handlers earn one prefetched job in 20 runs", () => {
  expect([19, 20, 60].map((runs) => after(20, { concurrency: 20, busy: 20, runs }))).toEqual([0, 1, 3]);
});

test("the option caps prefetch, and 0 disables it", () => {
  expect(after(0, { concurrency: 50, most: 10 })).toBe(10);
  expect(after(0, { most: 0 })).toBe(0);
});

test("after a job waited too long, prefetch resumes only after fast runs", () => {
  const sizer = new PrefetchSizer(PREFETCH_MAX);
  sizer.note(0);
  sizer.tooSlow();
  expect(sizer.size(1, 1)).toBe(0);
  for (let run = 0; run < 30; run++) sizer.note(0);
  expect(sizer.size(1, 1)).toBeGreaterThan(0);
});
