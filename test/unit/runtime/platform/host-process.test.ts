/** How EchoMQ fits into the process around it: Next.js, a web framework's shutdown, timers and standard error. */

import { EventEmitter } from "node:events";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { processWide } from "../../../../src/protocol/package-copies.ts";
import { closeOnSignal } from "../../../../src/runtime/platform/close-on-signal.ts";
import { postponeNextExit, warnInNextDev } from "../../../../src/runtime/platform/next-server.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { endAtShutdown } from "../../../../src/runtime/platform/open-streams.ts";

const SIGNAL = "SIGUSR2";
const NEXT = "next-server (v16.5.3)";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"] }));
afterEach(() => {
  // This process lives on, which each shutdown would log.
  vi.spyOn(process.stderr, "write").mockReturnValue(true);
  vi.runAllTimers();
  // Restoring a spy on `setTimeout` puts the fake one back, so the real timers come after it.
  vi.restoreAllMocks().useRealTimers().unstubAllEnvs().unstubAllGlobals();
});

/** Gives the process a title and signal listeners that last as long as the test. */
function titled(title: string | undefined): EventEmitter {
  const signals = new EventEmitter();
  const own = { title, on: signals.on.bind(signals), off: signals.off.bind(signals) };
  const members = Object.entries({ ...own, rawListeners: signals.rawListeners.bind(signals) });
  vi.stubGlobal("process", Object.create(process, Object.fromEntries(members.map(([key, value]) => [key, { value }]))));
  return signals;
}

it.each([
  [NEXT, "development", 1],
  [NEXT, "production", 0],
  ["node", "development", 0],
  [undefined, "development", 0],
])("a worker in %j under %s warns %i times of stale code", (title, mode, count) => {
  vi.stubEnv("NODE_ENV", mode);
  titled(title);
  const logger = new RecordingLogger();
  warnInNextDev(logger);
  expect(logger.messages("warn")).toEqual(Array(count).fill(expect.stringContaining("next dev")));
});

describe("the exit of Next.js", () => {
  function setup(title = NEXT) {
    const signals = titled(title);
    const calls: string[] = [];
    for (const name of ["SIGTERM", "SIGINT"]) signals.on(name, (signal: string) => calls.push(signal));
    const stopStream = endAtShutdown(() => calls.push("stream ends"));
    onTestFinished(() => {
      stopStream();
      // A real process exits here, so nothing allows streams again.
      processWide("openStreams", () => ({ shutdowns: new Set() })).shutdowns.clear();
    });
    return { calls, listening: () => ["SIGTERM", "SIGINT"].filter((name) => signals.listenerCount(name) === 1) };
  }

  it("waits for every shutdown, and then follows the signal that arrived", () => {
    const { calls, listening } = setup();
    const [first, second] = [1, 2].map(() => postponeNextExit(["SIGTERM", "SIGINT"]));
    for (let times = 0; times < 2; times++) first!("SIGINT");
    expect([calls, listening()]).toEqual([[], []]);
    for (let times = 0; times < 2; times++) second!("SIGINT");
    expect([calls, listening()]).toEqual([
      ["stream ends", "SIGINT"],
      ["SIGTERM", "SIGINT"],
    ]);
  });

  it("is restored without being called if no signal has arrived, and can be postponed again", () => {
    const { calls, listening } = setup();
    for (let times = 0; times < 2; times++) {
      const release = postponeNextExit(["SIGTERM"]);
      expect(listening()).toEqual(["SIGINT"]);
      release(undefined);
    }
    expect([calls, listening()]).toEqual([[], ["SIGTERM", "SIGINT"]]);
  });

  it.each([
    ["node", ""],
    [NEXT, "true"],
  ])("is left alone in %j with NEXT_MANUAL_SIG_HANDLE=%s", (title, manual) => {
    vi.stubEnv("NEXT_MANUAL_SIG_HANDLE", manual);
    const { calls, listening } = setup(title);
    const release = postponeNextExit(["SIGTERM"]);
    expect(listening()).toEqual(["SIGTERM", "SIGINT"]);
    release("SIGTERM");
    expect(calls).toEqual([]);
  });
});

describe("closeOnSignal", () => {
  /** A server that records its calls. It closes at once, or never. */
  function serverOf(calls: string[], closes: boolean) {
    return Object.assign(new EventEmitter(), {
      listening: true,
      getConnections() {},
      close(onClosed: () => void) {
        calls.push("server");
        if (closes) onClosed();
      },
    });
  }

  it.each([[undefined], [null], [{}], [[{ close: true }]]])("rejects %j", (part) => {
    expect(() => closeOnSignal(part as never, { signals: [SIGNAL] })).toThrow("closes workers, queues and servers");
  });

  it.each([
    ["a Fastify app after its server", { addHook() {} }, ["server", "app with 0 arguments", "queue"]],
    ["a wrapper that closes its own server", {}, ["queue", "app with 1 arguments"]],
  ])("closes %s", async (_, members, expected) => {
    const calls: string[] = [];
    const server = serverOf(calls, true);
    const close = async (...args: unknown[]) => void calls.push(`app with ${args.length} arguments`);
    const parts = [{ close: async () => void calls.push("queue") }, { ...members, server, close }];
    await new Promise((onClosed) => {
      closeOnSignal(parts, { signals: [SIGNAL], onClosed });
      process.emit(SIGNAL);
    });
    expect([calls, server.eventNames()]).toEqual([expected, []]);
  });

  it("asks HTTP/2 sessions to close, also new ones, and destroys those that outlast the timeout", async () => {
    const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    const calls: string[] = [];
    const server = serverOf(calls, false);
    const open = (name: string) => {
      const record = (method: string) => () => calls.push(`${method} ${name}`);
      const session = Object.assign(new EventEmitter(), { close: record("close"), destroy: record("destroy") });
      server.emit("session", session);
      return session;
    };
    closeOnSignal(server, { signals: [SIGNAL], timeout: 1500 });
    open("ended").emit("close");
    open("old");
    process.emit(SIGNAL);
    open("new").emit("close");
    await vi.advanceTimersByTimeAsync(1499);
    expect(calls.splice(0)).toEqual(["close old", "server", "close new"]);
    await vi.advanceTimersByTimeAsync(1);
    expect([calls, write.mock.calls.flat()]).toEqual([["destroy old"], [expect.stringContaining("still had conn")]]);
  });

  it.each([
    ["SIGHUP", 129],
    ["SIGINT", 130],
    ["SIGTERM", 143],
    ["SIGUSR2", 1],
  ] as const)("exits at a second %s with the code %i", (signal, code) => {
    const exit = vi.spyOn(process, "exit").mockImplementation(() => undefined as never);
    vi.spyOn(process.stderr, "write").mockReturnValue(true);
    const signals = titled("node");
    const stop = closeOnSignal({ close: () => new Promise<void>(() => {}) }, code >= 130 ? {} : { signals: [signal] });
    for (let times = 0; times < 2; times++) {
      signals.emit(signal, signal);
      vi.advanceTimersByTime(1000);
    }
    stop();
    expect(exit.mock.calls).toEqual([[code]]);
  });
});

describe("the default ports", () => {
  it.each([2 ** 31 - 1, 2 ** 31, 2 ** 32 + 5])("fire a timer of %i ms on time", (ms) => {
    const action = vi.fn();
    nodePorts().clock.after(ms, action);
    vi.advanceTimersByTime(ms - 1);
    expect(action).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(action).toHaveBeenCalledOnce();
  });

  it("let only a background timer leave the process free to exit", () => {
    const start = vi.spyOn(globalThis, "setTimeout");
    for (const options of [undefined, {}, { background: true }]) nodePorts().clock.after(1, () => {}, options);
    const holds = start.mock.results.map(({ value }) => (value as NodeJS.Timeout).hasRef());
    start.mockRestore();
    expect(holds).toEqual([true, true, false]);
  });

  it("run soon and later although timers are faked", async () => {
    const faked = Object.assign(() => {}, { clock: {} });
    vi.stubGlobal("setImmediate", faked);
    vi.stubGlobal("process", Object.create(process, { nextTick: { value: faked } }));
    const { soon, later } = nodePorts();
    vi.unstubAllGlobals();
    const order: string[] = [];
    const ended = new Promise<void>((resolve) => later(resolve)).then(() => order.push("later"));
    soon(() => order.push("soon"));
    await ended;
    expect(order).toEqual(["soon", "later"]);
  });

  it("log one printable line with its fields, except at the level debug", () => {
    const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    const { logger } = nodePorts();
    logger.debug("hidden");
    logger.info("two\r\nlines\u001b", { text: "a b", list: [1], none: undefined, error: new Error("no") });
    expect(write.mock.calls).toEqual([["echomq info: two lines\\u001b text=a b list=[1] none=undefined error=no\n"]]);
  });

  it.each([
    [undefined, 1],
    [3, 3],
  ])("mark a process with the exit code %s as failed with %i", (before, after) => {
    vi.stubGlobal("process", Object.create(process, { exitCode: { value: before, writable: true } }));
    nodePorts().markFailed?.();
    expect(process.exitCode).toBe(after);
  });
});
