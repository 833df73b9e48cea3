import { mock } from "node:test";
import { expect, onTestFinished, test, vi } from "vitest";
import { timeoutAfter } from "../../../../src/core/support/timeout-after.ts";
import { canStall, timerTime } from "../../../../src/core/support/timer-time.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { EventLoop } from "../../../support/event-loop.ts";

/** Starts a timeout of 10 s. */
function setup() {
  const world = createTestPorts();
  const time = world.clock;
  const { ports, freeze: block } = new EventLoop(world);
  const startedAt = time.now();
  const expiredAt: number[] = [];
  const timer = timeoutAfter(ports.clock, 10_000, () => expiredAt.push(time.now() - startedAt));
  return { time, block, timer, expiredAt };
}

test.each([
  { stall: "misses its middle and its end", from: 1000, to: 4000, expiry: 10_000 },
  { stall: "covers its middle", from: 1000, to: 9999, expiry: 14_999 },
  { stall: "just covers its end", from: 6000, to: 10_020, expiry: 10_040 },
  { stall: "is much longer", from: 1000, to: 60_000, expiry: 65_000 },
])("a timeout of 10 s expires after $expiry ms if a stall $stall", async ({ from, to, expiry }) => {
  const { time, block, expiredAt } = setup();
  await time.advance(from);
  void block(to - from);
  await time.advance("2m");
  expect(expiredAt).toEqual([expiry]);
});

test("a process that keeps stalling gets three extensions", async () => {
  const { time, block, expiredAt } = setup();
  for (let round = 0; round < 6; round++) {
    void block(20_000);
    await time.advance(20_000);
  }
  expect(expiredAt).toEqual([80_000]);
});

test("cancelling an extended timeout leaves no timer", async () => {
  const { time, block, timer } = setup();
  void block(20_000);
  await time.advance(20_000);
  timer.cancel();
  expect(time.timerCount).toBe(0);
});

test("fake timers turn stall handling off while they are installed", () => {
  const { clock } = nodePorts();
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  const vitest = canStall(clock);
  vi.useRealTimers();
  mock.timers.enable({ apis: ["setTimeout"] });
  const nodeTest = canStall(clock);
  mock.timers.reset();
  expect({ vitest, nodeTest, real: canStall(clock) }).toEqual({ vitest: false, nodeTest: false, real: true });
});

test("setting the date is no stall", () => {
  const { clock } = nodePorts();
  const before = timerTime(clock);
  onTestFinished(() => void vi.useRealTimers());
  vi.setSystemTime(Date.now() + 86_400_000);
  expect(timerTime(clock) - before).toBeLessThan(3_600_000);
});
