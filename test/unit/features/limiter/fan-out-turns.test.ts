/** The turns of a fan-out, to the call and the millisecond. fan-out.test.ts shows them in whole workflows. */

import { describe, expect, it } from "vitest";
import { ExtraTurns } from "../../../../src/features/limiter/extra-turns.ts";
import { FanOut } from "../../../../src/features/limiter/fan-out.ts";
import { type LimiterOptions, limiterSettings } from "../../../../src/features/limiter/limiter-options.ts";
import type { Permit, PermitRequest } from "../../../../src/features/limiter/permit.ts";
import type { LimiterHost } from "../../../../src/features/permits/limiter-host.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";

/** One process with one limiter. `line` says who waits for it: by default, a job of another queue. */
function setup(limits: LimiterOptions = { concurrency: 2 }, cost = 1) {
  const { clock, logger } = createTestPorts();
  const line = { queues: ["other"], hasRival: false, isOutranked: false };
  const source = { settings: limiterSettings("api", limits, logger), extraTurns: new ExtraTurns() };
  const permit = { line: "api", cost, source, readWaitingQueues: async () => line.queues } as unknown as Permit;
  const host = {
    queue: "own",
    hasRival: async () => line.hasRival,
    isOutranked: async () => line.isOutranked,
  } as unknown as LimiterHost;
  function workflow() {
    const fanOut = new FanOut(clock);
    return {
      goesAhead: ({ isHolding = false } = {}) => fanOut.goesAhead(permit, host, isHolding),
      getsPermits(count: number, rank: PermitRequest["rank"] = "started") {
        for (let at = 0; at < count; at++) fanOut.noteGrant(permit, rank);
      },
      /** Returns when its steps ask again. */
      isRefused: (ms = 60_000, rank: PermitRequest["rank"] = "new") =>
        fanOut.noteRefusal({ ms, rank, permit, isInstant: true }),
    };
  }
  /** Workflows that were refused a second ago, and are still on their worker. */
  function keptFromLine() {
    const [one, other] = [workflow(), workflow()];
    one.isRefused();
    other.isRefused();
    clock.shift(1000);
    return { one, other };
  }
  /** Asserts that the steps go ahead after exactly `ms`. */
  async function expectTurnAfter(ms: number, steps: ReturnType<typeof workflow>) {
    clock.shift(ms - 1);
    expect(await steps.goesAhead()).toBe(false);
    clock.shift(1);
    expect(await steps.goesAhead()).toBe(true);
  }
  return { clock, line, steps: workflow(), keptFromLine, expectTurnAfter };
}

const HOLDING = { isHolding: true };

describe("a turn", () => {
  it("lasts for 32 overlapping calls that pass the line", async () => {
    const { steps } = setup();
    expect(await steps.goesAhead()).toBe(false);
    steps.getsPermits(1, "offered");
    steps.getsPermits(31);
    expect(await steps.goesAhead(HOLDING)).toBe(true);
    steps.getsPermits(1);
    expect(await steps.goesAhead(HOLDING)).toBe(false);
  });

  it.each([
    { queues: [], hasRival: true, goesOn: true },
    { queues: ["own"], hasRival: false, goesOn: true },
    { queues: ["own"], hasRival: true, goesOn: false },
    { queues: ["own", "other"], hasRival: false, goesOn: false },
  ])("goes on: $goesOn, if $queues wait and its own queue has a rival: $hasRival", async ({ goesOn, ...waiting }) => {
    const { steps, line } = setup();
    Object.assign(line, waiting);
    steps.getsPermits(32);
    expect(await steps.goesAhead(HOLDING)).toBe(goesOn);
  });

  it("that goes on notices a new rival within 100 ms", async () => {
    const { steps, line, clock } = setup();
    line.queues = [];
    steps.getsPermits(32);
    await steps.goesAhead(HOLDING);
    line.queues = ["other"];
    clock.shift(99);
    expect(await steps.goesAhead(HOLDING)).toBe(true);
    clock.shift(1);
    expect(await steps.goesAhead(HOLDING)).toBe(false);
  });

  it.each([
    { tookMs: 10, yieldsMs: 1000 },
    { tookMs: 4000, yieldsMs: 4000 },
  ])("that took $tookMs ms leaves the line $yieldsMs ms, and then another begins", async ({ tookMs, yieldsMs }) => {
    const { steps, clock, expectTurnAfter } = setup();
    steps.getsPermits(1);
    clock.shift(tookMs);
    steps.getsPermits(31);
    clock.shift(500);
    steps.getsPermits(1);
    await steps.goesAhead(HOLDING);
    await expectTurnAfter(yieldsMs, steps);
    steps.getsPermits(31);
    expect(await steps.goesAhead(HOLDING)).toBe(true);
  });
});

describe("an extra turn", () => {
  it("begins a second after the first refusal since the latest permit", async () => {
    const { steps, clock, expectTurnAfter } = setup();
    steps.isRefused();
    clock.shift(5000);
    steps.getsPermits(1, "new");
    steps.isRefused();
    clock.shift(400);
    steps.isRefused();
    await expectTurnAfter(600, steps);
  });

  it("does not begin while a higher priority waits", async () => {
    const { line, keptFromLine } = setup();
    line.isOutranked = true;
    expect(await keptFromLine().one.goesAhead()).toBe(false);
  });

  it("lasts until its first permit, and then while its calls overlap", async () => {
    const { one } = setup().keptFromLine();
    await one.goesAhead();
    expect(await one.goesAhead()).toBe(true);
    one.getsPermits(1);
    expect(await one.goesAhead(HOLDING)).toBe(true);
    expect(await one.goesAhead()).toBe(false);
  });

  it("keeps another workflow's from beginning for twice the wait in place", async () => {
    const { keptFromLine, expectTurnAfter } = setup();
    const { one, other } = keptFromLine();
    await one.goesAhead();
    await expectTurnAfter(2000, other);
  });

  it("that is refused keeps it from beginning until its own next request has had its wait", async () => {
    const { keptFromLine, expectTurnAfter } = setup();
    const { one, other } = keptFromLine();
    await one.goesAhead();
    one.isRefused(5000, "started");
    await expectTurnAfter(6000, other);
  });

  it.each([
    { limits: { concurrency: 2 }, waitedMs: 10, tookMs: 20, gapMs: 1000 },
    { limits: { concurrency: 2 }, waitedMs: 700, tookMs: 900, gapMs: 900 + 700 },
    { limits: { rate: { max: 5, duration: 15_000 } }, waitedMs: 700, tookMs: 900, gapMs: 900 + 2 * 3000 },
  ])("leaves the line its length and one permit's time, $gapMs ms", async ({ limits, waitedMs, tookMs, gapMs }) => {
    const { clock, keptFromLine, expectTurnAfter } = setup(limits, 2);
    const { one, other } = keptFromLine();
    await one.goesAhead();
    clock.shift(waitedMs);
    one.getsPermits(1);
    clock.shift(tookMs - waitedMs);
    one.getsPermits(1);
    await expectTurnAfter(gapMs, other);
  });

  it("keeps its gap when one begins for another key", () => {
    const turns = new ExtraTurns();
    turns.postpone("api:acme", { at: 0, ms: 1000 });
    expect(turns.mayBegin("api:globex", 1)).toBe(true);
    turns.postpone("api:globex", { at: 1, ms: 1000 });
    expect(turns.mayBegin("api:acme", 999)).toBe(false);
  });

  it("is not put off by a clock that is set back", async () => {
    const { clock, keptFromLine } = setup();
    const { one, other } = keptFromLine();
    await one.goesAhead();
    clock.shift(-3_600_000);
    expect(await other.goesAhead()).toBe(true);
  });
});

describe("refused steps ask again", () => {
  it("after a second, and then at doubling intervals up to the limiter's estimate", () => {
    const { steps, clock } = setup();
    const delays = Array.from({ length: 5 }, () => {
      const ms = steps.isRefused(5000);
      clock.shift(ms);
      return ms;
    });
    expect(delays).toEqual([1000, 1000, 2000, 4000, 5000]);
  });

  it("half a wait before the limit opens, if they were going ahead", () => {
    expect(setup().steps.isRefused(5000, "started")).toBe(4500);
  });
});
