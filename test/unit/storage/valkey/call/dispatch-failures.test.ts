/** Which calls are resent, which fail, and what their errors say about whether the server may have run them. */

import { describe, expect, it } from "vitest";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";
import type { Verb } from "../../../../../src/protocol/verbs.generated.ts";
import { scriptHead } from "../../../../../src/storage/valkey/call/call.ts";
import { Dispatcher, type DispatcherOptions } from "../../../../../src/storage/valkey/call/dispatch.ts";
import { FakeSession } from "../fake-session.ts";

const SCRIPT = { sha: "abc", text: "return 1" };

function setup(options: Partial<DispatcherOptions> = {}) {
  const ports = { ...createTestPorts(), random: () => 0.5 };
  const dispatcher = new Dispatcher({
    ports,
    name: "valkey://here",
    offline: "wait",
    timeoutMs: 5000,
    pendingMax: 10,
    whyDown: () => undefined,
    onReadonly() {},
    ...options,
  });
  /** The replies and errors so far. */
  const ends: unknown[] = [];
  const act = (command: Verb, isReadonly = false) => {
    const operation = { command, keys: [command], args: ["arg"] };
    const content = { ...operation, head: scriptHead(SCRIPT.sha, isReadonly), script: SCRIPT, operation };
    const push = (end: unknown) => void ends.push(end);
    dispatcher.start(content, { onDone: push, onFailed: push });
  };
  const connect = () => {
    const session = new FakeSession();
    dispatcher.onUp(session);
    return session;
  };
  return { clock: ports.clock, dispatcher, ends, act, connect };
}

describe("a server without EVALSHA_RO", () => {
  it("gets that call and all later ones as EVALSHA, in order", () => {
    const { dispatcher, ends, act, connect } = setup();
    const session = connect();
    act("COUNTS", true);
    act("ADMIT");
    void dispatcher.run(["GET", "k"]);
    expect(session.texts).toEqual(["EVALSHA_RO COUNTS arg"]);
    session.reject("ERR unknown command `EVALSHA_RO`");
    expect(session.texts).toEqual(["EVALSHA COUNTS arg"]);
    session.reply(1);
    act("RESULT", true);
    expect([ends, session.texts]).toEqual([[1], ["EVALSHA ADMIT arg", "GET k", "EVALSHA RESULT arg"]]);
  });

  it.each([
    [true, "ERR something else"],
    [false, "ERR unknown command 'EVALSHA'"],
  ])("is not assumed if a script (read-only: %s) gets %s", (isReadonly, message) => {
    const { ends, act, connect } = setup();
    const session = connect();
    act("COUNTS", isReadonly);
    session.reject(message);
    act("COUNTS", true);
    expect([ends, session.texts]).toMatchObject([[{ code: "refused", message }], ["EVALSHA_RO COUNTS arg"]]);
  });
});

describe("when the connection breaks", () => {
  it.each([
    ["TURN", "waiting", "wait", false],
    ["TURN", "backing off", "wait", false],
    ["ADMIT", "waiting", "wait", true],
    ["ADMIT", "backing off", "wait", true],
    ["ADMIT", "waiting", "fail", false],
    ["ADMIT", "backing off", "fail", true],
  ] as const)("%s, %s with offline: %s, is kept for the next one: %s", async (command, place, offline, isKept) => {
    const { clock, dispatcher, ends, act, connect } = setup({ offline });
    const session = connect();
    // Calls wait behind the first use of a script.
    if (place === "waiting") act("COUNTS");
    act(command);
    if (place === "backing off") session.reject("LOADING the dataset");
    const cause = new Error("ECONNRESET");
    dispatcher.onDown(cause);
    const next = connect();
    await clock.advance(100);
    const message = "There is no connection to valkey://here (ECONNRESET); nothing was sent.";
    expect(next.texts).toEqual(isKept ? [`EVALSHA ${command} arg`] : []);
    expect(ends.slice(place === "waiting" ? 1 : 0)).toMatchObject(
      isKept ? [] : [{ code: "disconnected", message, cause, details: { sent: false } }],
    );
  });

  it.each([
    [new Error("ECONNRESET"), " (ECONNRESET)"],
    [undefined, ""],
  ])("a sent call fails with an unknown outcome (cause: %s)", (cause, why) => {
    const { dispatcher, ends, act, connect } = setup();
    connect();
    act("ADMIT");
    dispatcher.onDown(cause);
    const outcome = "the operation may or may not have happened";
    const message = `The connection was lost before the reply arrived${why}; ${outcome}.`;
    expect(ends).toMatchObject([{ code: "disconnected", message, details: { sent: true } }]);
    expect((ends[0] as Error).cause).toBe(cause);
  });

  it("because the engine closes, a sent call fails as closed", () => {
    const { dispatcher, ends, act, connect } = setup();
    connect();
    act("ADMIT");
    dispatcher.onDown(new EchoMQError("closed", "The engine was closed."));
    expect(ends).toMatchObject([{ code: "closed" }]);
  });

  it.each(["wait", "fail"] as const)("a call that the library drops unwritten follows offline: %s", (offline) => {
    const { dispatcher, ends, act, connect } = setup({ offline });
    const session = connect();
    act("ADMIT");
    session.sent[0]!.isWritten = false;
    session.die();
    dispatcher.onDown(undefined);
    expect([ends, connect().texts]).toMatchObject(
      offline === "wait" ? [[], ["EVALSHA ADMIT arg"]] : [[{ code: "disconnected", details: { sent: false } }], []],
    );
  });

  it("a call whose script is missing is kept, and runs once on the next connection", () => {
    const { dispatcher, ends, act, connect } = setup();
    const session = connect();
    act("ADMIT");
    session.isOpen = false;
    session.reject("NOSCRIPT No matching script.");
    dispatcher.onDown(undefined);
    const next = connect();
    next.reply(1);
    expect([ends, next.texts, dispatcher.pendingCount]).toEqual([[1], [], 0]);
  });
});

it("a call keeps the process alive only while there is no socket that does", async () => {
  const [offline, online] = [setup(), setup()];
  offline.act("ADMIT");
  online.act("ADMIT");
  online.connect();
  await Promise.all([offline.clock.runUntilIdle(), online.clock.runUntilIdle()]);
  const message = "There is no connection to valkey://here; nothing was sent.";
  expect([offline.ends, online.ends]).toMatchObject([[{ message }], []]);
});

it("the delays on a busy server double from 10 to 500 ms, less their jitter", async () => {
  const { clock, act, connect } = setup();
  const session = connect();
  act("ADMIT");
  const delays: number[] = [];
  while (delays.length < 8) {
    const rejectedAt = clock.now();
    session.reject("LOADING the dataset");
    await clock.advanceUntil(rejectedAt + 1000, () => session.sent.length > 0);
    delays.push(clock.now() - rejectedAt);
  }
  expect(delays).toEqual([8, 15, 30, 60, 120, 240, 375, 375]);
});

it("a call that was rejected as busy keeps that error if the connection does not return", async () => {
  const { clock, dispatcher, ends, act, connect } = setup();
  const session = connect();
  act("ADMIT");
  session.reject("LOADING the dataset");
  dispatcher.onDown(undefined);
  await clock.advance(5000);
  expect(ends).toMatchObject([{ code: "server_busy", message: "LOADING the dataset" }]);
});

it("a plain command that gets NOSCRIPT is not repaired", async () => {
  const { dispatcher, connect } = setup();
  const session = connect();
  const reply = dispatcher.run(["EVALSHA", "abc", "0"]);
  session.reject("NOSCRIPT No matching script.");
  await expect(reply).rejects.toMatchObject({ code: "refused" });
  expect(session.texts).toEqual([]);
});
