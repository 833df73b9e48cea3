/** When the runs of BullMQ's job schedulers are due, and that each is added once. */

import type { RepeatOptions } from "bullmq";
import { describe, expect, it } from "vitest";
import { outcome, take } from "./application.ts";
import { complete, fail, HOUR, NOW, virtualApplication } from "./virtual-application.ts";

const runAt = (ms: number) => `repeat:s:${NOW + ms}`;

async function setup() {
  const world = await virtualApplication();
  const { queue, backend } = world;
  const upsert = async (repeat: RepeatOptions, name = "s") =>
    (await queue.upsertJobScheduler("s", repeat, { name })).id;
  /** Schedules a pattern whose next run is `ms` after the start. */
  const upsertPattern = (ms: number) =>
    backend.addJobScheduler("s", NOW + ms, "{}", {}, { name: "s", pattern: "0 * * * *" }, {});
  const advance = (fromMs: number, toMs = 0) =>
    backend.updateJobSchedulerNextMillis("s", NOW + toMs, "{}", {}, runAt(fromMs));
  return { ...world, upsert, upsertPattern, advance };
}

describe("an interval of a second", () => {
  it.each([
    [{}, 300, 300],
    [{ startDate: NOW + 5200 }, 5200, 200],
    [{ startDate: NOW - 5200 }, 300, 300],
    [{ offset: 301 }, 301, 301],
    [{ offset: 300 }, 1300, 300],
    [{ offset: 100, startDate: NOW + 5200 }, 5200, 100],
  ])("with %j, created at 300 ms, first runs at %i ms and has the offset %i", async (repeat, firstMs, offset) => {
    const { queue, clock } = await setup();
    clock.shift(300);
    const job = await queue.upsertJobScheduler("s", { every: 1000, ...repeat });
    expect([job.id, job.delay]).toEqual([runAt(firstMs), firstMs - 300]);
    expect(await queue.getJobState(job.id!)).toBe(firstMs === 300 ? "waiting" : "delayed");
    expect(await queue.getJobScheduler("s")).toMatchObject({ next: NOW + firstMs, offset, iterationCount: 1 });
  });

  it.each([
    [300, 1300],
    [1300, 1300],
    [1301, 2300],
    [5100, 5300],
    [5300, 6300],
  ])("whose run of 300 ms starts at %i ms runs next at %i ms", async (startMs, nextMs) => {
    const { queue, clock, upsert, advance } = await setup();
    clock.shift(300);
    await upsert({ every: 1000 });
    clock.shift(startMs - 300);
    expect([await advance(300), await advance(300)]).toEqual([runAt(nextMs), null]);
    expect(await queue.getJobScheduler("s")).toMatchObject({ next: NOW + nextMs, iterationCount: 2 });
  });

  it.each([
    ["waiting", 0],
    ["delayed", 700],
  ] as const)("keeps the time of its %s run when the template changes", async (state, firstMs) => {
    const { queue, clock, upsert } = await setup();
    await upsert({ every: 1000, startDate: NOW + firstMs });
    clock.shift(2500);
    expect(await queue.getJobState(runAt(firstMs))).toBe(state);
    expect(await upsert({ every: 1000 }, "renamed")).toBe(runAt(firstMs));
    expect(await queue.getJobs()).toMatchObject([{ name: "renamed", delay: 0, timestamp: NOW + 2500 }]);
  });

  it("starts again when it changes, and keeps its count of runs", async () => {
    const { app, queue, clock, upsert, listed } = await setup();
    await upsert({ every: 1000 });
    await take(app.worker());
    clock.shift(10);
    expect(await upsert({ every: 2000 })).toBe(runAt(10));
    expect([await listed("waiting"), await listed("delayed")]).toEqual([runAt(10), ""]);
    expect(await queue.getJobScheduler("s")).toMatchObject({ every: 2000, iterationCount: 2 });
  });

  it("leaves a run that has started, and continues an interval later", async () => {
    const { backend, clock, upsert, listed } = await setup();
    await upsert({ every: 1000 });
    await backend.moveToActive("token");
    clock.shift(10);
    expect([await upsert({ every: 1000 }), await listed("active")]).toEqual([runAt(1000), runAt(0)]);
  });

  it.each([
    [32, runAt(32_000)],
    [33, [expect.stringContaining("current and next time slots"), -11]],
  ])("skips at most 32 slots that have jobs, here %i", async (taken, expected) => {
    const { add, upsert } = await setup();
    await add(Array.from({ length: taken }, (_, at) => runAt(at * 1000)).join(" "));
    expect(await outcome(upsert({ every: 1000 }))).toEqual(expected);
  });
});

describe("a pattern", () => {
  it("cannot take the slot of another job, unless it replaces a run, which then is a millisecond later", async () => {
    const { add, upsertPattern, listed } = await setup();
    await add(runAt(HOUR));
    expect(await outcome(upsertPattern(HOUR))).toEqual([expect.stringMatching(/exists\. addJobScheduler$/), -10]);
    expect(await upsertPattern(2 * HOUR)).toEqual([runAt(2 * HOUR), 2 * HOUR]);
    expect(await upsertPattern(HOUR)).toEqual([runAt(HOUR + 1), HOUR + 1]);
    expect(await listed("delayed")).toBe(runAt(HOUR + 1));
  });

  it("reports a next run that exists already as duplicated", async () => {
    const { add, backend, upsertPattern, advance } = await setup();
    await upsertPattern(0);
    await add(runAt(HOUR));
    expect(await advance(0, HOUR)).toBeNull();
    const events = (await backend.readEvents("0", 1))?.[0]?.[1];
    expect(events?.at(-1)?.[1]).toEqual(["event", "duplicated", "jobId", runAt(HOUR)]);
  });

  it("gets one next run when two processes advance it together", async () => {
    const { app, upsertPattern, advance, listed } = await setup();
    await upsertPattern(0);
    const other = app.otherQueue("main").getBackend();
    const results = [advance(0, HOUR), other.updateJobSchedulerNextMillis("s", NOW + HOUR + 1, "{}", {}, runAt(0))];
    expect([await Promise.all(results), await listed("delayed")]).toEqual([[runAt(HOUR), null], runAt(HOUR)]);
  });

  it("has one run after two processes have created it together", async () => {
    const { app, upsertPattern, listed } = await setup();
    const other = app.otherQueue("main").getBackend();
    await Promise.all([upsertPattern(HOUR), other.addJobScheduler("s", NOW + 2 * HOUR, "{}", {}, { name: "s" }, {})]);
    expect(await listed("delayed")).toBe(`repeat:s:${(await other.getJobScheduler("s"))[1]}`);
  });
});

it("schedulers can be found, counted and listed until they are removed, which leaves a waiting run", async () => {
  const { queue, backend, upsert, advance, listed } = await setup();
  await upsert({ every: 1000 });
  await queue.upsertJobScheduler("t", { every: 1000, startDate: NOW + 1 }, { data: { é: 1 } });
  const keys = async (asc: boolean) => (await queue.getJobSchedulers(0, -1, asc)).map(({ key }) => key);
  expect([await keys(true), await keys(false)]).toEqual([
    ["s", "t"],
    ["t", "s"],
  ]);
  expect([await backend.isJobScheduler("s"), await queue.getJobSchedulersCount()]).toEqual([true, 2]);
  expect(await queue.getJob(`repeat:t:${NOW + 1}`)).toMatchObject({ name: "t", data: { é: 1 }, repeatJobKey: "t" });
  expect([await queue.removeJobScheduler("s"), await queue.removeJobScheduler("t")]).toEqual([true, true]);
  expect([await backend.isJobScheduler("s"), await backend.getJobScheduler("s")]).toEqual([false, [null, null]]);
  expect([await backend.getJobSchedulerData("s"), await advance(0)]).toEqual([{}, null]);
  expect([await listed("waiting"), await listed("delayed"), await queue.remove(runAt(0))]).toEqual([runAt(0), "", 1]);
});

it("an earlier run can be removed, but not the next one", async () => {
  const { queue, upsert, advance } = await setup();
  await upsert({ every: 1000 });
  await advance(0);
  expect([await queue.remove(runAt(0)), await outcome(queue.remove(runAt(1000)))]).toEqual([
    1,
    [expect.any(String), -8],
  ]);
});

it.each([
  ["is active", ""],
  ["has completed", runAt(1000)],
  ["has failed", runAt(1000)],
  ["was removed", runAt(1000)],
])("a stalled check continues a scheduler only if its last run is over: it %s", async (fate, delayed) => {
  const { queue, backend, upsert, listed } = await setup();
  await upsert({ every: 1000 }, "report");
  await backend.moveToActive("token");
  const job = (await queue.getJob(runAt(0)))!;
  if (fate === "has failed") await fail(job);
  else if (fate !== "is active") await complete(job);
  if (fate === "was removed") expect(await queue.clean(0, 0)).toEqual([runAt(0)]);
  await backend.moveStalledJobsToWait();
  expect(await listed("delayed")).toBe(delayed);
});
