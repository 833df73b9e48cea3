/** Closing at a signal; processes that get real ones are in test/servers/integration/worker/. */

import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer, get, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { promisify } from "node:util";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { closingWorkers } from "../../../../src/core/support/closing-workers.ts";
import { Queue, Worker } from "../../../../src/index.ts";
import { closeOnSignal } from "../../../../src/runtime/platform/close-on-signal.ts";
import { endAtShutdown } from "../../../../src/runtime/platform/open-streams.ts";
import { root } from "../../../project/tidy/repository.ts";

const SIGNAL = "SIGUSR2";

describe("closeOnSignal", () => {
  beforeEach(() => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"] });
    // An earlier test in this thread may have stopped its clock while a worker was closing.
    closingWorkers().clear();
  });
  afterEach(() => {
    // This process lives on, which each shutdown would log.
    const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    vi.runAllTimers();
    write.mockRestore();
    vi.useRealTimers();
    // A shutdown that is left running would end the event streams of later tests in this thread.
    endAtShutdown(() => expect.fail("A shutdown is still running"))();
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

  it("lets Next.js exit only after every call has closed its workers", async () => {
    // A process of its own, because this one must keep its title and its event streams.
    const program = `
      import { closeOnSignal } from "./dist/runtime/platform/close-on-signal.js";
      process.title = "next-server (v16.5.3)";
      process.on("SIGTERM", (signal) => process.stdout.write(signal, () => process.exit(0)));
      const turn = () => new Promise(setImmediate);
      closeOnSignal({ close: async () => console.log("never") })();
      closeOnSignal({ close: () => turn().then(turn).then(() => console.log("slow")) });
      closeOnSignal({ close: () => turn().then(() => console.log("quick")) });
      setInterval(() => {}, 1000);
      process.kill(process.pid, "SIGTERM");
    `;
    const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program], {
      cwd: root,
    });
    expect(stdout).toBe("quick\nslow\nSIGTERM");
  });

  it("logs a part that fails to close, and one that is overdue", async () => {
    const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    onTestFinished(() => write.mockRestore());
    const failing = { name: "mail", close: () => Promise.reject(new Error("no")) };
    const slow = { close: () => new Promise<void>((resolve) => setTimeout(resolve, 5000)) };
    closeOnSignal([failing, slow], { signals: [SIGNAL], timeout: "1s" });
    process.emit(SIGNAL);
    await vi.advanceTimersByTimeAsync(5000);
    expect(write.mock.calls.flat()).toEqual([
      'echomq error: Could not close item 0 of closeOnSignal ("mail") error=no\n',
      "echomq warn: The timeout has passed, and item 1 of closeOnSignal is still closing\n",
    ]);
  });

  it("logs once that the process is still running, five seconds after its last call has finished", async () => {
    const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    onTestFinished(() => write.mockRestore());
    const slow = { close: () => new Promise<void>((resolve) => setTimeout(resolve, 10_000)) };
    closeOnSignal({ close: async () => {} }, { signals: [SIGNAL] });
    closeOnSignal(slow, { signals: [SIGNAL], onClosed() {} });
    process.emit(SIGNAL);
    await vi.advanceTimersByTimeAsync(14_999);
    expect(write).not.toHaveBeenCalled();
    await vi.advanceTimersByTimeAsync(1);
    expect(write.mock.calls.flat()).toEqual([expect.stringMatching(/still running .* Limiter/)]);
  });

  it("counts those seconds from the end of a worker that onClosed closes", async () => {
    const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    onTestFinished(() => write.mockRestore());
    const options = { connection: "memory:" };
    const worker = new Worker("slow", () => new Promise((resolve) => setTimeout(resolve, 8000)), options);
    const queue = new Queue("slow", options);
    await Promise.all([queue.add("job", {}), new Promise((resolve) => worker.once("active", resolve))]);
    const onClosed = () => void worker.close().then(() => queue.close());
    closeOnSignal({ close: async () => {} }, { signals: [SIGNAL], onClosed });
    process.emit(SIGNAL);
    await vi.advanceTimersByTimeAsync(8100);
    await worker.close();
    await vi.advanceTimersByTimeAsync(4000);
    const lines = () => write.mock.calls.flat().filter((line) => String(line).includes("still running"));
    expect(lines()).toEqual([]);
    await vi.advanceTimersByTimeAsync(1000);
    expect(lines()).toHaveLength(1);
  });

  it("lets a process exit without that line", async () => {
    const program = `
      import { closeOnSignal } from "./dist/runtime/platform/close-on-signal.js";
      const timer = setInterval(() => {}, 1000);
      closeOnSignal({ close: async () => clearInterval(timer) });
      process.emit("SIGTERM", "SIGTERM");
    `;
    const run = promisify(execFile)(process.execPath, ["--input-type=module", "-e", program], { cwd: root });
    expect((await run).stderr).toBe("");
  });

  it.each(["finishes", "hangs"])("closes queues only after an HTTP server whose request %s", async (ending) => {
    const server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    const request = get({ host: "127.0.0.1", port: (server.address() as AddressInfo).port, agent: false });
    const outcome = once(request, "response").then(
      () => "finishes",
      () => "hangs",
    );
    const [, response] = (await once(server, "request")) as [unknown, ServerResponse];
    const queue = { close: vi.fn(async () => {}) };
    const closed = new Promise((onClosed) => closeOnSignal([queue, server], { signals: [SIGNAL], onClosed }));
    process.emit(SIGNAL);
    await vi.advanceTimersByTimeAsync(24_000);
    expect([server.listening, queue.close.mock.calls]).toEqual([false, []]);
    if (ending === "finishes") response.end();
    else vi.advanceTimersByTime(1000);
    expect([await closed, await outcome, queue.close.mock.calls.length]).toEqual([[], ending, 1]);
  });

  it("counts a forwarded signal once, and exits at a later one", () => {
    const exit = vi.spyOn(process, "exit").mockImplementation(() => undefined as never);
    onTestFinished(() => exit.mockRestore());
    const close = vi.fn(() => new Promise<void>(() => {}));
    const stop = closeOnSignal({ close, isRunning: () => true }, { signals: [SIGNAL] });
    process.emit(SIGNAL);
    vi.advanceTimersByTime(999);
    process.emit(SIGNAL);
    expect([close.mock.calls.length, exit.mock.calls.length]).toEqual([1, 0]);
    vi.advanceTimersByTime(1);
    process.emit(SIGNAL);
    stop();
    expect([close.mock.calls.length, exit.mock.calls.length]).toEqual([1, 1]);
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
