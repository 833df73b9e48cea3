/** Closing at a signal; processes that get real ones are in test/integration/worker/. */

import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { closeOnSignal } from "../../../../src/runtime/platform/close-on-signal.ts";

const SIGNAL = "SIGUSR2";

describe("closeOnSignal", () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "Date"] }));
  afterEach(() => {
    vi.runAllTimers();
    vi.useRealTimers();
  });

  it("closes workers before queues even if one throws, and reports the failures", async () => {
    const closed: string[] = [];
    const fault = new Error("no options, please");
    const part = (name: string) => ({
      close: async () => {
        closed.push(name);
      },
    });
    const throwing = {
      close() {
        throw fault;
      },
    };
    const worker = { ...part("worker"), isRunning: () => true };
    const faults = await new Promise<readonly unknown[]>((resolve) => {
      closeOnSignal([throwing, part("queue"), worker], { signals: [SIGNAL], onClosed: resolve });
      process.emit(SIGNAL);
    });
    expect([closed, faults]).toEqual([["worker", "queue"], [fault]]);
    // A forwarded copy of the signal must not kill the process during `onClosed`.
    expect(process.listenerCount(SIGNAL)).toBe(1);
    vi.advanceTimersByTime(1000);
    expect(process.listenerCount(SIGNAL)).toBe(0);
  });

  it("counts a forwarded signal once, and exits at a later one", () => {
    const exit = vi.spyOn(process, "exit").mockImplementation(() => undefined as never);
    onTestFinished(() => exit.mockRestore());
    const close = vi.fn(() => new Promise<void>(() => {}));
    onTestFinished(closeOnSignal({ close, isRunning: () => true }, { signals: [SIGNAL] }));
    process.emit(SIGNAL);
    vi.advanceTimersByTime(999);
    process.emit(SIGNAL);
    expect([close.mock.calls.length, exit.mock.calls.length]).toEqual([1, 0]);
    vi.advanceTimersByTime(1);
    process.emit(SIGNAL);
    expect(exit).toHaveBeenCalledOnce();
  });

  it.each([
    [10_000, 15_000],
    [26_000, 1000],
  ])("after workers that take %i ms, gives queues %i ms", async (workerMs, timeout) => {
    const worker = { isRunning: () => true, close: vi.fn(async () => void vi.advanceTimersByTime(workerMs)) };
    const queue = { close: vi.fn(async () => {}) };
    await new Promise((onClosed) => {
      closeOnSignal([queue, worker], { signals: [SIGNAL], onClosed });
      process.emit(SIGNAL);
    });
    expect(worker.close).toHaveBeenCalledWith({ timeout: 25_000 });
    expect(queue.close).toHaveBeenCalledWith({ timeout });
  });
});
