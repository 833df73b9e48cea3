/** The display of progress: a line drawn over again on a terminal, plain lines elsewhere. */

import { describe, expect, it } from "vitest";
import { ProgressDisplay } from "../../../../src/cli/terminal/progress-display.ts";
import { fakeHost } from "../fake-host.ts";

const CLEAR_LINE = "\r\u001b[2K";

function setup(columns?: number) {
  const host = fakeHost(columns === undefined ? {} : { columns });
  const ticks: (() => void)[] = [];
  let stopped = 0;
  const every = (_ms: number, action: () => void) => {
    ticks.push(action);
    return () => stopped++;
  };
  const state = { done: 50 };
  const display = new ProgressDisplay({ ...host, every }, () => ({
    share: state.done / 200,
    text: `${state.done} of 200 jobs have been added`,
  }));
  const tick = () => ticks.forEach((action) => action());
  return { host, display, tick, state, stopCount: () => stopped };
}

describe("without a terminal", () => {
  it("writes plain lines, and none twice", () => {
    const { host, tick, state } = setup();
    tick();
    tick();
    state.done = 200;
    tick();
    expect(host.stdout()).toBe("50 of 200 jobs have been added\n200 of 200 jobs have been added\n");
  });

  it("ends with the final state", () => {
    const { host, display, stopCount } = setup();
    display[Symbol.dispose]();
    expect(host.stdout()).toBe("50 of 200 jobs have been added\n");
    expect(stopCount()).toBe(1);
  });
});

describe("on a terminal", () => {
  it("redraws a single line that never wraps", () => {
    const { host, tick } = setup(40);
    tick();
    tick();
    const drawings = host.stdout().split(CLEAR_LINE).slice(1);
    expect(drawings).toHaveLength(2);
    // biome-ignore lint/suspicious/noControlCharactersInRegex: colours are control sequences.
    const plain = drawings[0]!.replace(/\u001b\[[0-9;]*m/g, "");
    expect(plain).toContain("█".repeat(6) + "░".repeat(18));
    expect(plain.length).toBeLessThanOrEqual(40);
    expect(host.stdout()).not.toContain("\n");
  });

  it("clears the bar at the end", () => {
    const { host, display, tick } = setup(80);
    tick();
    display[Symbol.dispose]();
    expect(host.stdout().endsWith(CLEAR_LINE)).toBe(true);
  });
});
