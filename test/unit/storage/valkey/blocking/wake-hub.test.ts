import { describe, expect, it } from "vitest";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";
import { WakeHub } from "../../../../../src/storage/valkey/blocking/wake-hub.ts";
import { FakeSession } from "../fake-session.ts";

const bytes = (...parts: string[]): Buffer[] => parts.map((part) => Buffer.from(part));

async function setup(heartbeatMs = 1000, onRedirect?: (text: string) => void) {
  let readonlyCount = 0;
  const ports = createTestPorts();
  const commands: { text: string; resolve(reply: unknown): void; reject(error: Error): void }[] = [];
  /** The writes that precede each unblock. */
  const guards: string[] = [];
  let starts = 0;
  const hub = new WakeHub({
    ports,
    heartbeatMs,
    ...(onRedirect === undefined ? {} : { onRedirect }),
    start: () => {
      starts += 1;
    },
    onReadonly: () => {
      readonlyCount += 1;
    },
    run: (parts) =>
      new Promise((resolve, reject) => {
        if (parts[0] === "LREM") guards.push(parts.join(" "));
        else commands.push({ text: parts.join(" "), resolve, reject });
      }),
  });
  const session = new FakeSession();
  /** Prepares and raises a session of this id. */
  const rise = async (fresh: FakeSession, id: number) => {
    await hub.prepare((parts) => Promise.resolve(parts[1] === "ID" ? id : "OK"));
    hub.onUp(fresh);
    await ports.clock.settle();
  };
  const told: string[] = [];
  const listen = (key: string, name = key) =>
    hub.listen(key, { onToken: () => void told.push(name), onLost: () => void told.push(`${name} lost`) });
  const texts = () => commands.map(({ text }) => text);
  const resolveCommand = async (reply: unknown) => {
    commands.shift()?.resolve(reply);
    await ports.clock.settle();
  };
  const rejectCommand = async (error: Error) => {
    commands.shift()?.reject(error);
    await ports.clock.settle();
  };
  await rise(session, 7);
  return {
    ports,
    hub,
    session,
    rise,
    told,
    listen,
    texts,
    guards,
    resolveCommand,
    rejectCommand,
    starts: () => starts,
    readonlyCount: () => readonlyCount,
  };
}

describe("the wake hub", () => {
  it("blocks only once a waiter is armed, with one command for all lists", async () => {
    const { session, listen, ports, starts } = await setup();
    const [a, b] = [listen("a"), listen("b")];
    listen("c");
    await ports.clock.settle();
    expect([session.texts, starts()]).toEqual([[], 0]);
    a.arm();
    b.arm();
    await ports.clock.settle();
    expect(session.texts).toEqual(["BLPOP a b 15.000"]);
    expect(starts()).toBeGreaterThan(0);
  });

  it("blocks for at most 15 heartbeats and 15 seconds, with three decimals and never 0", async () => {
    for (const [heartbeatMs, text] of [
      [1, "BLPOP a 0.015"],
      [50, "BLPOP a 0.750"],
      [1000, "BLPOP a 15.000"],
      [5000, "BLPOP a 15.000"],
    ] as const) {
      const { session, listen, ports } = await setup(heartbeatMs);
      listen("a").arm();
      await ports.clock.settle();
      expect(session.texts).toEqual([text]);
    }
  });

  it("blocks again after a timeout", async () => {
    const { session, listen, ports, told } = await setup();
    listen("a").arm();
    await ports.clock.settle();
    session.reply(null);
    await ports.clock.settle();
    expect([session.texts, told]).toEqual([["BLPOP a 15.000"], []]);
  });

  it("repeats CLIENT UNBLOCK until the wait returns, because they use different sockets", async () => {
    const { session, listen, ports, texts, guards, resolveCommand } = await setup();
    listen("a").arm();
    await ports.clock.settle();
    listen("b").arm();
    await ports.clock.settle();
    expect(texts()).toEqual(["CLIENT UNBLOCK 7"]);
    await resolveCommand(0);
    await ports.clock.advance(1);
    expect(texts()).toEqual(["CLIENT UNBLOCK 7"]);
    await resolveCommand(1);
    session.reply(null);
    await ports.clock.advance(1000);
    expect(session.texts).toEqual(["BLPOP a b 15.000"]);
    expect([texts(), guards]).toEqual([[], ["LREM a 1 ", "LREM a 1 "]]);
  });

  it("retries the unblock if the command socket fails, and waits a heartbeat if it is forbidden", async () => {
    const { session, listen, ports, texts, rejectCommand } = await setup();
    listen("a").arm();
    await ports.clock.settle();
    listen("b").arm();
    await ports.clock.settle();
    await rejectCommand(new EchoMQError("disconnected", "gone"));
    expect(texts()).toEqual([]);
    await ports.clock.advance(1);
    expect(texts()).toEqual(["CLIENT UNBLOCK 7"]);
    await rejectCommand(new EchoMQError("refused", "ERR unknown command 'CLIENT'"));
    expect(ports.logger.messages("info")).toEqual([
      "Blocking waits cannot be interrupted before the next heartbeat: ERR unknown command 'CLIENT'",
    ]);
    session.reply(null);
    await ports.clock.settle();
    expect(session.texts).toEqual(["BLPOP a b 1.000"]);
    listen("c").arm();
    await ports.clock.advance(1000);
    expect([session.texts, texts()]).toEqual([["BLPOP a b 1.000"], []]);
  });

  it("without a client ID, waits long only for a single list, and closes within a heartbeat", async () => {
    const { hub, listen, ports } = await setup();
    hub.onDown();
    await hub.prepare(() => Promise.reject(new EchoMQError("permission", "NOPERM")));
    const session = new FakeSession();
    hub.onUp(session);
    const a = listen("a");
    a.arm();
    await ports.clock.settle();
    expect(session.texts).toEqual(["BLPOP a 15.000"]);
    const b = listen("b");
    b.arm();
    listen("c").arm();
    expect([a.isConnected, b.isConnected]).toEqual([true, false]);
    const closed = a.close();
    await ports.clock.advance(1000);
    await closed;
    session.reply(null);
    await ports.clock.settle();
    expect([session.texts, b.isConnected]).toEqual([["BLPOP b c 1.000"], true]);
  });

  it("does not report a permanently closed command socket", async () => {
    const { listen, ports, rejectCommand } = await setup();
    listen("a").arm();
    await ports.clock.settle();
    listen("b").arm();
    await ports.clock.settle();
    await rejectCommand(new EchoMQError("closed", "closed"));
    await ports.clock.advance(1000);
    expect(ports.logger.lines).toEqual([]);
  });

  it("delivers a signal that arrives instead of the unblock's effect", async () => {
    const { session, listen, ports, told } = await setup();
    const a = listen("a");
    a.arm();
    await ports.clock.settle();
    listen("b").arm();
    await ports.clock.settle();
    session.reply(bytes("a", "1"));
    await ports.clock.settle();
    expect(told).toEqual(["a"]);
    expect(session.texts).toEqual(["BLPOP b 15.000"]);
  });

  it("moves the last served list to the end, so that it starves no other", async () => {
    const { session, listen, ports } = await setup();
    const a = listen("a");
    a.arm();
    listen("b").arm();
    await ports.clock.settle();
    session.reply(bytes("a", "1"));
    a.arm();
    await ports.clock.settle();
    expect(session.texts).toEqual(["BLPOP b a 15.000"]);
  });

  it("does not unblock for a listener that is rearmed at once", async () => {
    const { session, listen, ports, texts } = await setup();
    const a = listen("a");
    a.arm();
    await ports.clock.settle();
    a.disarm();
    await ports.clock.advance(5);
    a.arm();
    await ports.clock.advance(100);
    expect(texts()).toEqual([]);
    a.disarm();
    await ports.clock.advance(10);
    expect(texts()).toEqual(["CLIENT UNBLOCK 7"]);
    session.reply(null);
    await ports.clock.settle();
    expect(session.texts).toEqual([]);
  });

  it("gives a signal for a list without armed waiters to an open one", async () => {
    const { session, listen, ports, told } = await setup();
    const a = listen("a", "first");
    listen("a", "second");
    a.arm();
    await ports.clock.settle();
    const closed = a.close();
    await closed;
    session.reply(bytes("a", "1"));
    expect(told).toEqual(["second"]);
  });

  it("gives a last signal to the closing waiter before its close resolves", async () => {
    const { session, listen, ports, told } = await setup();
    const a = listen("a");
    a.arm();
    await ports.clock.settle();
    const closed = a.close().then(() => void told.push("closed"));
    await ports.clock.settle();
    expect(told).toEqual([]);
    session.reply(bytes("a", "1"));
    await closed;
    expect(told).toEqual(["a", "closed"]);
    await ports.clock.settle();
    expect(session.texts).toEqual([]);
  });

  it("notifies all waiters of a loss, releases closing ones, and kills the stale connection if unchanged", async () => {
    const { hub, session, rise, listen, ports, told, texts, resolveCommand } = await setup();
    const a = listen("a");
    const leaving = listen("a", "leaving");
    listen("b");
    a.arm();
    await ports.clock.settle();
    const closed = leaving.close();
    session.die();
    hub.onDown();
    await closed;
    expect(told).toEqual(["a lost", "b lost"]);
    const next = new FakeSession();
    await rise(next, 8);
    expect(texts()).toEqual(["CLIENT LIST ID 7"]);
    await resolveCommand("id=7 addr=x name=somebody:else age=1 \n");
    expect(texts()).toEqual([]);
    expect(next.texts).toEqual(["BLPOP a 15.000"]);

    next.die();
    hub.onDown();
    await rise(new FakeSession(), 9);
    const name = /echomq:\S+/.exec(await nameOf(hub))?.[0];
    expect(name).toMatch(/^echomq:test:1:1:\w+:blocking$/);
    expect(texts()).toEqual(["CLIENT LIST ID 8"]);
  });

  it("pushes back a signal that has no waiter", async () => {
    const { hub, session, listen, ports, told, texts } = await setup();
    listen("a").arm();
    await ports.clock.settle();
    const closed = hub.close();
    session.reply(bytes("a", "1"));
    await closed;
    expect(told).toEqual([]);
    expect(texts()).toEqual(["CLIENT UNBLOCK 7", "LPUSH a 1"]);
  });

  it("closes in time although the wait never returns", async () => {
    const { hub, listen, ports } = await setup();
    listen("a").arm();
    await ports.clock.settle();
    let isClosed = false;
    const closed = hub.close().then(() => {
      isClosed = true;
    });
    await ports.clock.advance(299);
    expect(isClosed).toBe(false);
    await ports.clock.advance(1);
    await closed;
  });

  it("continues when a listener throws", async () => {
    const { hub, session, ports, listen, told } = await setup();
    const bad = hub.listen("a", {
      onToken() {
        throw new Error("of the listener's own making");
      },
      onLost() {},
    });
    bad.arm();
    listen("b").arm();
    await ports.clock.settle();
    session.reply(bytes("a", "1"));
    await ports.clock.settle();
    session.reply(bytes("b", "1"));
    expect(told).toEqual(["b"]);
    expect(ports.logger.messages("error")).toEqual(["A wake listener failed."]);
  });

  it("reports a redirect for its list, and waits a heartbeat before retrying", async () => {
    const redirects: string[] = [];
    const { session, listen, ports, texts } = await setup(50, (text) => redirects.push(text));
    listen("a").arm();
    await ports.clock.settle();
    session.reject("MOVED 1 there:2");
    await ports.clock.advance(40);
    expect([redirects, session.texts, texts()]).toEqual([["MOVED 1 there:2"], [], []]);
    await ports.clock.advance(10);
    expect(session.texts).toEqual(["BLPOP a 0.750"]);
    expect(ports.logger.lines).toEqual([]);
  });

  it("reports a rejected wait once a minute, and asks for another server if needed", async () => {
    const { ports, session, listen, texts, readonlyCount } = await setup();
    listen("a").arm();
    await ports.clock.settle();
    for (let heartbeats = 0; heartbeats < 30; heartbeats++) {
      session.reject(heartbeats % 2 === 0 ? "NOREPLICAS not enough good replicas." : "READONLY replica.");
      await ports.clock.advance(1000);
    }
    expect(session.texts).toEqual(["BLPOP a 15.000"]);
    expect(ports.logger.messages("warn")).toEqual([
      "The blocking wait for jobs failed: NOREPLICAS not enough good replicas.",
      "The blocking wait for jobs failed: READONLY replica.",
    ]);
    // A busy error reveals nothing about the list, so the list is not checked.
    expect([readonlyCount(), texts()]).toEqual([15, []]);
  });
});

/** The name that the hub gives to its next session. */
async function nameOf(hub: WakeHub): Promise<string> {
  let name = "";
  await hub.prepare((parts) => {
    if (parts[1] === "SETNAME") name = parts[2] ?? "";
    return Promise.resolve(1);
  });
  return name;
}
