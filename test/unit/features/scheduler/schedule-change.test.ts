/** A change of schedule neither repeats nor skips a run. The guarantee checker has the random programs. */

import { describe, expect, it } from "vitest";
import type { RepeatOptions } from "../../../../src/features/scheduler/scheduler-options.ts";
import { billingPlan, HOUR, MINUTE, openSchedulerFixture, SECOND } from "./scheduler-fixture.ts";

const [BERLIN, NEW_YORK, TOKYO] = ["Europe/Berlin", "America/New_York", "Asia/Tokyo"];

it("what is owed fires with the old rule, policy and data, and does not use the new limit", async () => {
  const { clock, runs, data, work, set } = billingPlan();
  await set({ pattern: "0 * * * *", missed: { all: 2 } }, { price: 1 });
  await clock.advance("3h40m");
  await set({ pattern: "30 * * * *", missed: "skip", limit: 1 }, { price: 2 });
  work();
  await clock.advance("3h");
  expect(runs).toEqual(["01-04T08:00", "01-04T09:00", "01-04T10:30"]);
  expect(data).toEqual([{ price: 1 }, { price: 1 }, { price: 2 }]);
});

describe("a change of only tz", () => {
  it.each<[string, RepeatOptions]>([
    ["a local start", { every: "1 month", startDate: "2026-12-04 09:00" }],
    ["a timestamp as the start", { every: "1 month", startDate: new Date("2026-12-04T08:00Z") }],
    ["a pattern with a local start", { pattern: "0 9 4 * *", startDate: "2026-12-01" }],
    ["an offset", { pattern: "0 8 4 * *", offset: "1h" }],
  ])("keeps the local time with %s, also at the next upsert", async (_, repeat) => {
    const { clock, runs, work, set } = billingPlan();
    work();
    await set({ ...repeat, tz: BERLIN });
    await clock.advance("4h");
    await set({ ...repeat, tz: NEW_YORK, immediately: true });
    expect((await set({ ...repeat, tz: NEW_YORK })).outcome).toBe("unchanged");
    await clock.advance("62d");
    expect(runs).toEqual(["01-04T08:00", "02-04T14:00", "03-04T14:00"]);
  });

  it("fires both days that the date line has put in the past, although missed is skip", async () => {
    const { clock, runs, work, set } = billingPlan("2027-01-04T19:30Z");
    work();
    await set({ pattern: "0 9 * * *", tz: "Pacific/Pago_Pago", missed: "skip" });
    await set({ pattern: "0 9 * * *", tz: "Pacific/Kiritimati", missed: "skip" });
    await clock.advance("1d");
    expect(runs).toEqual(["01-03T19:00", "01-04T19:00", "01-05T19:00"]);
  });

  it.each([
    ["out of", BERLIN, "Africa/Johannesburg", "03-28T00:30"],
    ["into", TOKYO, BERLIN, "03-28T01:30"],
  ])("moves a run %s an hour that the clocks skip", async (_, from, to, expected) => {
    const { clock, runs, work, set } = billingPlan("2027-03-27T12:00Z");
    work();
    await set({ pattern: "30 2 * * *", tz: from });
    await set({ pattern: "30 2 * * *", tz: to });
    await clock.advance("1d");
    expect(runs).toEqual([expected]);
  });

  it("does not repeat the first reading of a time that comes twice", async () => {
    const { clock, runs, work, set } = billingPlan("2027-10-31T00:00Z");
    const repeat = { pattern: "30 2 * * *", dst: { repeated: "both" } } as const;
    work();
    await set({ ...repeat, tz: BERLIN });
    await clock.advance("45m");
    await set({ ...repeat, tz: "Europe/Paris" });
    await clock.advance("2h");
    expect(runs).toEqual(["10-31T00:30", "10-31T01:30"]);
  });

  it("does not repeat the day when an interval gains a tz and loses it again", async () => {
    const { clock, runs, work, set } = billingPlan();
    const repeat = { every: "1d", startDate: "2026-07-01T07:00Z", limit: 3 } as const;
    work();
    await set(repeat);
    await clock.advance("90m");
    await set({ ...repeat, tz: BERLIN });
    await clock.advance("25h");
    await set(repeat);
    await clock.advance("5d");
    expect(runs).toEqual(["01-04T07:00", "01-05T08:00", "01-06T07:00"]);
  });

  it.each([
    ["hourly", { pattern: "0 * * * *", limit: 1 }, ["01-04T08:00"]],
    ["at its end", { pattern: "0 9 4 * *", endDate: "2027-01-31" }, []],
  ])("keeps the skip of a schedule that is %s", async (_, repeat, expected) => {
    const { clock, runs, work, set } = billingPlan();
    work();
    await (await set({ ...repeat, tz: BERLIN })).skipNext();
    await set({ ...repeat, tz: NEW_YORK });
    await clock.advance("2d");
    expect(runs).toEqual(expected);
  });

  it("keeps February when the same start is written as a local time on another day", async () => {
    const { set } = billingPlan("2027-02-10T00:00Z");
    await set({ every: "1 month", startDate: "2027-01-30 20:00", tz: BERLIN });
    const moved = await set({ every: "1 month", startDate: "2027-01-31 04:00", tz: TOKYO });
    expect(moved.nextAt).toEqual(new Date("2027-02-28T04:00+09:00"));
  });

  it("leaves a pattern ended that has no occurrence left", async () => {
    const { set } = billingPlan();
    for (const tz of [BERLIN, TOKYO, TOKYO])
      expect((await set({ pattern: "0 0 * 1 1 * 2020", tz })).nextAt).toBeUndefined();
  });

  it("leaves a used limit used, and a higher one does not repeat the last run", async () => {
    const { clock, runs, work, set } = billingPlan();
    work();
    await set({ pattern: "0 9 4 * *", tz: BERLIN, limit: 1 });
    await clock.advance("4h");
    expect((await set({ pattern: "0 9 4 * *", tz: NEW_YORK, limit: 1 })).nextAt).toBeUndefined();
    await set({ pattern: "0 9 4 * *", tz: NEW_YORK, limit: 2, immediately: true });
    await clock.advance("70d");
    expect(runs).toEqual(["01-04T08:00", "02-04T14:00"]);
  });
});

describe("after two of three instalments", () => {
  async function charged() {
    const t = billingPlan();
    t.work();
    await t.set({ pattern: "0 * * * *", limit: 3 });
    await t.clock.advance("2h");
    return t;
  }

  it.each([{ limit: 3 }, { limit: 2 }, {}])("a new schedule with %j is refused, and the advice works", async (end) => {
    const { clock, runs, set } = await charged();
    await expect(set({ pattern: "5 * * * *", ...end })).rejects.toMatchObject({
      code: "invalid_schedule",
      message: expect.stringContaining("pass limit: 1"),
      details: { left: 1 },
    });
    await set({ pattern: "5 * * * *", limit: 1 });
    await expect(set({ pattern: "10 * * * *", limit: 3 })).rejects.toThrow("pass limit: 1");
    await clock.advance("5h");
    expect(runs).toEqual(["01-04T07:00", "01-04T08:00", "01-04T08:05"]);
  });

  it("the limit alone can be raised", async () => {
    const { clock, runs, set } = await charged();
    await set({ pattern: "0 * * * *", limit: 5 });
    await clock.advance("9h");
    expect(runs).toHaveLength(5);
  });

  it("a refused list changes no scheduler, and a new ID starts again", async () => {
    const { queue } = await charged();
    const entry = (id: string, pattern: string) => ({ id, repeat: { pattern, limit: 3 } });
    await queue.syncJobSchedulers("app", [entry("old", "0 0 * * *"), entry("plan", "0 * * * *")]);
    const before = (await queue.getJobSchedulers()).schedulers.map(({ info }) => info);
    await expect(
      queue.syncJobSchedulers("app", [entry("new", "0 0 * * *"), entry("plan", "5 * * * *")]),
    ).rejects.toThrow(/nothing was changed.*new ID/);
    expect((await queue.getJobSchedulers()).schedulers.map(({ info }) => info)).toEqual(before);
    const { added, removed } = await queue.syncJobSchedulers("app", [entry("plan-2", "5 * * * *")]);
    expect([added, removed.toSorted()]).toEqual([["plan-2"], ["old", "plan"]]);
  });
});

describe("a worker that fires between the read and the write", () => {
  it("does not make a move repeat its run", async () => {
    const world = openSchedulerFixture();
    world.worker();
    await world.queue.upsertJobScheduler("s", { pattern: "0 1 * * *" });
    const slow = world.racedQueue("REPEAT", () => world.advance(HOUR + MINUTE));
    await slow.upsertJobScheduler("s", { pattern: "0 1 * * *", tz: "Etc/GMT+5" });
    await world.advance(30 * HOUR);
    expect(world.runs.map(({ slot }) => slot)).toEqual([HOUR, 30 * HOUR]);
  });

  it("counts against what is left of the limit", async () => {
    const world = openSchedulerFixture();
    world.worker();
    await world.queue.upsertJobScheduler("s", { every: "1m", limit: 3 });
    const slow = world.racedQueue("REPEAT", () => world.advance(MINUTE + SECOND));
    await expect(slow.upsertJobScheduler("s", { every: "2m", limit: 3 })).rejects.toThrow("pass limit: 2");
  });

  it("cannot starve the change of a rule that fires during every round trip", async () => {
    const world = openSchedulerFixture();
    world.worker();
    await world.queue.upsertJobScheduler("s", { every: 10 });
    const slow = world.racedQueue("REPEAT", () => world.advance(25), Number.POSITIVE_INFINITY);
    expect((await slow.upsertJobScheduler("s", { every: "1h" })).info.every).toBe(HOUR);
  });
});
