/**
 * The virtual clock: time moves only when a test moves it, and everything happens in one order.
 */

import { describe, expect, it } from "vitest";
import { VIRTUAL_EPOCH_MS, VirtualClock } from "../../../../src/integrations/testing/virtual-clock.ts";

function setup() {
  const clock = new VirtualClock();
  const fired: string[] = [];
  const note = (name: string) => () => void fired.push(`${name}@${clock.now() - VIRTUAL_EPOCH_MS}`);
  return { clock, fired, note };
}

describe("advance", () => {
  it("fires timers by due time, and simultaneous ones in creation order", async () => {
    const { clock, fired, note } = setup();
    clock.after(20, note("late"));
    clock.after(10, note("first"));
    clock.after(10, note("second"));
    await clock.advance(20);
    expect(fired).toEqual(["first@10", "second@10", "late@20"]);
  });

  it("fires timers due at its end, and none later", async () => {
    const { clock, fired, note } = setup();
    clock.after(10, note("in"));
    clock.after(11, note("out"));
    await clock.advance(10);
    expect(fired).toEqual(["in@10"]);
    expect(clock.now()).toBe(VIRTUAL_EPOCH_MS + 10);
    expect(clock.nextDueAt).toBe(VIRTUAL_EPOCH_MS + 11);
  });

  it("lets all promises of one timer run before the next one fires", async () => {
    const { clock, fired, note } = setup();
    clock.after(1, () => {
      void (async () => {
        for (let turn = 0; turn < 1000; turn++) await Promise.resolve();
        note("promise")();
      })();
    });
    clock.after(2, note("timer"));
    await clock.advance(2);
    expect(fired).toEqual(["promise@1", "timer@2"]);
  });

  it("fires timers that other timers set", async () => {
    const { clock, fired, note } = setup();
    const tick = () => {
      note("tick")();
      clock.after(10, tick);
    };
    clock.after(10, tick);
    await clock.advance(35);
    expect(fired).toEqual(["tick@10", "tick@20", "tick@30"]);
  });

  it("fires a timer of 0 ms without moving time", async () => {
    const { clock, fired, note } = setup();
    clock.after(0, note("now"));
    expect(fired).toEqual([]);
    await clock.advance(0);
    expect(fired).toEqual(["now@0"]);
  });

  it("does not fire a cancelled timer, and cancelling twice is harmless", async () => {
    const { clock, fired, note } = setup();
    const timers = [1, 1, 1].map((ms, index) => clock.after(ms, note(`t${index}`)));
    timers[1]!.cancel();
    timers[1]!.cancel();
    await clock.advance(1);
    expect(fired).toEqual(["t0@1", "t2@1"]);
    timers[0]!.cancel();
    expect(clock.timerCount).toBe(0);
  });

  it("rejects going backwards and concurrent advances", async () => {
    const { clock } = setup();
    await expect(clock.advance(-1)).rejects.toThrow(RangeError);
    await expect(clock.advance(Number.NaN)).rejects.toThrow(RangeError);
    const first = clock.advance(1);
    await expect(clock.advance(1)).rejects.toThrow(/already/);
    await first;
  });

  it("rethrows a timer's error", async () => {
    const { clock } = setup();
    clock.after(1, () => {
      throw new Error("boom");
    });
    await expect(clock.advance(1)).rejects.toThrow("boom");
  });
});

describe("advanceTo", () => {
  it("moves to a timestamp, and rejects a past one", async () => {
    const { clock } = setup();
    await clock.advanceTo(VIRTUAL_EPOCH_MS + 500);
    expect(clock.now()).toBe(VIRTUAL_EPOCH_MS + 500);
    await expect(clock.advanceTo(VIRTUAL_EPOCH_MS)).rejects.toThrow(RangeError);
  });
});

describe("runUntilIdle", () => {
  it("runs a year of timers and returns their count", async () => {
    const { clock } = setup();
    let left = 365;
    const day = () => {
      left -= 1;
      if (left > 0) clock.after(86_400_000, day);
    };
    clock.after(86_400_000, day);
    expect(await clock.runUntilIdle()).toBe(365);
    expect(clock.now()).toBe(VIRTUAL_EPOCH_MS + 365 * 86_400_000);
  });

  it("fires background timers, and is idle when only those remain", async () => {
    const { clock, fired, note } = setup();
    clock.after(5, note("early"), { background: true });
    clock.after(10, note("work"));
    clock.after(15, note("never"), { background: true });
    expect(await clock.runUntilIdle()).toBe(2);
    expect(fired).toEqual(["early@5", "work@10"]);
    expect(clock.timerCount).toBe(1);
  });

  it("stops at its limit", async () => {
    const { clock, fired, note } = setup();
    clock.after(10, note("in"));
    clock.after(1000, note("out"));
    await clock.runUntilIdle({ limitMs: 100 });
    expect(fired).toEqual(["in@10"]);
  });
});

describe("shift", () => {
  it("changes now() without moving timers", async () => {
    const { clock } = setup();
    let isFired = false;
    clock.after(100, () => {
      isFired = true;
    });
    clock.shift(-3_600_000);
    expect(clock.now()).toBe(VIRTUAL_EPOCH_MS - 3_600_000);
    await clock.advance(99);
    expect(isFired).toBe(false);
    await clock.advance(1);
    expect(isFired).toBe(true);
  });
});

it("rejects an invalid offset without changing the clock", async () => {
  const { clock } = setup();
  const odd: readonly (() => unknown)[] = [
    () => clock.advance(Number.POSITIVE_INFINITY),
    () => clock.advance(Number.NaN),
    () => clock.advanceTo(Number.NaN),
    () => clock.advanceTo(Number.POSITIVE_INFINITY),
    () => clock.runUntilIdle({ limitMs: "1h" as unknown as number }),
    () => clock.shift("1h" as unknown as number),
    () => clock.shift(Number.NaN),
    () => new VirtualClock({ now: "2024-07-01" as unknown as number }),
    () => new VirtualClock({ now: Number.NaN }),
  ];
  for (const call of odd) await expect((async () => await call())(), String(call)).rejects.toThrow(RangeError);
  expect(clock.now()).toBe(VIRTUAL_EPOCH_MS);
});

describe("later", () => {
  it("runs after pending promises, in order, without moving time", async () => {
    const { clock, fired, note } = setup();
    clock.later(note("later"));
    clock.later(() => clock.later(note("still later")));
    void Promise.resolve().then(note("promise"));
    await clock.settle();
    expect(fired).toEqual(["promise@0", "later@0", "still later@0"]);
  });
});

it("starts at and advances to a Date or a Temporal value", async () => {
  const clock = new VirtualClock({ now: new Date(1000) });
  expect(clock.now()).toBe(1000);
  await clock.advanceTo(Temporal.Instant.fromEpochMilliseconds(5000));
  expect(clock.now()).toBe(5000);
  await expect(clock.advanceTo(new Date(Number.NaN))).rejects.toThrow(RangeError);
});
