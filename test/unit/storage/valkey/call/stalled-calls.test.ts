/** The deadlines and the sending of calls in a process whose event loop is blocked. */

import { describe, expect, it } from "vitest";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { scriptHead } from "../../../../../src/storage/valkey/call/call.ts";
import { Dispatcher } from "../../../../../src/storage/valkey/call/dispatch.ts";
import { FailoverClient } from "../../../../../src/storage/valkey/sentinel/failover-client.ts";
import { SentinelAnswers } from "../../../../../src/storage/valkey/sentinel/sentinel-answers.ts";
import { SentinelWatch } from "../../../../../src/storage/valkey/sentinel/sentinel-watch.ts";
import { EventLoop } from "../../../../support/event-loop.ts";
import { FakeSession } from "../fake-session.ts";

function setup() {
  const world = createTestPorts();
  const time = world.clock;
  const { ports, io, freeze: block } = new EventLoop(world);
  const dispatcher = new Dispatcher({
    ports,
    name: "valkey://here",
    offline: "wait",
    timeoutMs: 5000,
    pendingMax: 10,
    whyDown() {},
    onReadonly() {},
  });
  const failedAfterMs: number[] = [];
  const call = (key = "a") => {
    const at = time.now();
    dispatcher.run(["INCR", key]).catch(() => failedAfterMs.push(time.now() - at));
  };
  const stall = async (...lengthsMs: number[]) => {
    for (const ms of lengthsMs) await Promise.all([block(ms), time.advance(ms)]);
  };
  const session = new FakeSession();
  return {
    ports,
    time,
    io,
    block,
    dispatcher,
    call,
    stall,
    failedAfterMs,
    session,
    sent: () => session.sent.map(({ args }) => args[0]),
  };
}

it.each([
  { blocksMs: [4900], isSent: true },
  { blocksMs: [44_000], isSent: true },
  { blocksMs: Array.from({ length: 15 }, () => 1000), isSent: true },
  { blocksMs: [45_000], isSent: false },
  { blocksMs: [23_000, 23_000], isSent: false },
])("a call that waits for its connection through blocks of $blocksMs ms is sent: $isSent", async (row) => {
  const { dispatcher, call, stall, session, sent } = setup();
  call();
  await stall(...row.blocksMs);
  dispatcher.onUp(session);
  expect(sent()).toEqual(row.isSent ? ["a"] : []);
});

it("in an outage, a call fails one timeout after a stall at most, and leaves no timer", async () => {
  const { time, call, block, failedAfterMs } = setup();
  call("before");
  void block(20_000).then(() => call("right after"));
  await time.advance("1m");
  expect({ failedAfterMs, timers: time.timerCount }).toEqual({ failedAfterMs: [24_750, 5000], timers: 0 });
});

it("short blocks move no deadline, so that calls do not pile up in a busy process", async () => {
  const { call, stall, failedAfterMs } = setup();
  call();
  await stall(...Array.from({ length: 30 }, () => 200));
  expect(failedAfterMs).toEqual([5000]);
});

it("a call that is tried again gets no further 45 s, and its error names the block", async () => {
  const { dispatcher, stall, session } = setup();
  const failure = dispatcher.run(["INCR", "a"]).catch(String);
  await stall(30_000);
  session.isOpen = false;
  dispatcher.onUp(session);
  await stall(30_000);
  const next = new FakeSession();
  dispatcher.onUp(next);
  expect(next.sent).toEqual([]);
  expect(await failure).toContain("event loop was blocked");
});

it("a lease renewal needs no reply to take effect, even if the server lacks its script", () => {
  const { dispatcher, session } = setup();
  const act = (command: "SWEEP" | "EXTENDM") => {
    const script = { sha: command, text: `the script of ${command}` };
    const content = { head: scriptHead(command, false), args: [command], script };
    dispatcher.start({ ...content, operation: { command, keys: [], args: [] } }, { onDone() {}, onFailed() {} });
  };
  dispatcher.onUp(session);
  act("SWEEP");
  act("EXTENDM");
  expect(session.texts).toEqual(["EVALSHA SWEEP", "SCRIPT LOAD the script of EXTENDM", "EVALSHA EXTENDM"]);
  for (let replies = 0; replies < 3; replies++) session.reply(1);
  act("EXTENDM");
  expect(session.texts).toEqual(["EVALSHA EXTENDM"]);
});

describe("through Sentinel", () => {
  function connected() {
    const parts = setup();
    const { ports, session, dispatcher } = parts;
    const answers = new SentinelAnswers([], ports.clock);
    const watch = new SentinelWatch({ ports, answers, name: "main", openSentinel: () => () => session });
    const client = new FailoverClient({ name: "test", isBorrowed: () => false, open: () => session }, watch, ports);
    dispatcher.onUp(client.open("command", { onOpen() {}, onMessage() {}, onEnd() {} }));
    return { ...parts, client };
  }

  it.each([100, 3000])(
    "an announcement during a block of %i ms keeps the next call from the old primary",
    async (ms) => {
      const { time, io, block, call, client, dispatcher, sent } = connected();
      call("before");
      await time.settle();
      void io(10).then(() => client.onStarted());
      void block(ms).then(() => call("after"));
      await time.advance(ms);
      const promoted = new FakeSession();
      dispatcher.onUp(promoted);
      expect({ old: sent(), promoted: promoted.sent.length }).toEqual({ old: ["before"], promoted: 1 });
    },
  );

  it("a timer that fires after a block waits for the announcement too", async () => {
    const { time, ports, io, stall, call, client, sent } = connected();
    void io(10).then(() => client.onStarted());
    ports.clock.after(200, () => call());
    await stall(3000);
    await time.advance(100);
    expect(sent()).toEqual([]);
  });

  it("calls go out in order once the input has been read, and without a wait after that", async () => {
    const { time, call, block, sent } = connected();
    void block(1000).then(() => ["a", "b"].map((key) => call(key)));
    await time.advance("2s");
    call("c");
    expect(sent()).toEqual(["a", "b", "c"]);
  });

  it("a waiting call is not sent after a freeze that its receipt may not have survived", async () => {
    const { time, call, block, sent, failedAfterMs } = connected();
    void block(1000).then(() => {
      call();
      return block(120_000);
    });
    await time.advance("3m");
    expect({ sent: sent(), failedAfterMs }).toEqual({ sent: [], failedAfterMs: [120_000] });
  });
});
