import { expect, test } from "vitest";
import { sleep } from "../../../../src/core/support/sleep.ts";
import { VirtualClock } from "../../../../src/integrations/testing/virtual-clock.ts";

test("only a sleep in the background lets the process become idle", async () => {
  const clock = new VirtualClock({ now: 0 });
  const wokeAt: number[] = [];
  void sleep(clock, 100).then(() => wokeAt.push(clock.now()));
  void sleep(clock, 200, { background: true }).then(() => wokeAt.push(clock.now()));
  await clock.runUntilIdle();
  expect(wokeAt).toEqual([100]);
  await clock.advance(100);
  expect(wokeAt).toEqual([100, 200]);
});

test("a sleep resumes its caller in the first microtask after the timer", async () => {
  const order: string[] = [];
  let fire = () => {};
  const after = (_ms: number, action: () => void) => {
    fire = action;
    return { cancel() {} };
  };
  void sleep({ after }, 1).then(() => order.push("caller"));
  fire();
  await Promise.resolve();
  expect(order).toEqual(["caller"]);
});
