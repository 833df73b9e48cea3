/** How a BullMQ object's calls wait for a connection, are sent again, keep their order, and end when it closes. */

import { describe, expect, it } from "vitest";
import { borrowed } from "../../../../src/core/support/engine-lease.ts";
import { MigrationSession } from "../../../../src/integrations/bullmq/migration/migration-session.ts";
import { ReadWaves } from "../../../../src/integrations/bullmq/read-waves.ts";
import { Session, type SessionOptions } from "../../../../src/integrations/bullmq/session.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { NOW, virtualEngine } from "../../../ecosystem/bullmq/virtual-application.ts";
import { codeOf } from "../../../support/errors.ts";

const WORKER = { outageWait: () => Number.POSITIVE_INFINITY };

function setup(options: Partial<SessionOptions> = {}, isServer = true) {
  const world = virtualEngine({ isServer });
  const { engine, clock } = world;
  const elapsed = () => clock.now() - NOW;
  const leases: string[] = [];
  const open = () => {
    leases.push(`open at ${elapsed()}`);
    return { engine, release: async () => void leases.push(`release at ${elapsed()}`) };
  };
  const session = new Session(open, { report: () => undefined, ...options });
  /** Starts a call that returns the time at which it was sent. */
  const send = () => session.call(async () => elapsed()).catch(codeOf);
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.after(ms, resolve));
  return { ...world, session, leases, elapsed, send, sleep };
}

describe("a call", () => {
  it.each([
    ["a worker", "connecting", 6000, 6000, WORKER],
    ["a worker", "down", 6000, 6000, WORKER],
    ["a producer", "connecting", 6000, 0, {}],
    ["a producer that fails fast", "down", 6000, 0, { failsFast: true }],
    ["a producer that fails fast", "connecting", 4999, 4999, { failsFast: true }],
    ["a producer that fails fast", "connecting", 6000, 5000, { failsFast: true }],
  ] as const)(
    "of %s whose connection is %s for %i ms is sent at %i ms",
    async (_who, state, readyMs, sentMs, options) => {
      const { clock, setState, send, session } = setup(options);
      setState(state);
      const calls = [send()];
      await clock.advance(readyMs);
      setState("ready");
      expect([await Promise.all(calls), clock.timerCount]).toEqual([[sentMs], 0]);
      expect(session.sender.troubleAt).toBe(state === "down" && sentMs > 0 ? NOW + sentMs : Number.NEGATIVE_INFINITY);
    },
  );

  it("does not overtake those that have waited for the connection", async () => {
    const { setState, session } = setup(WORKER);
    const order: string[] = [];
    const send = (name: string) => session.call(async () => order.push(name));
    setState("down");
    const first = send("first");
    setState("ready");
    await Promise.all([first, send("second")]);
    expect(order).toEqual(["first", "second"]);
  });

  it.each([
    ["worker", "timeout", true, [0, false, 100, true]],
    ["worker", "timeout", false, [0, false, 100, false]],
    ["worker", "server_busy", true, [0, false, 100, false]],
    ["worker", "not_durable", true, [0, false, 100, true]],
    ["worker", "disconnected", true, [0, false, 0, true]],
    ["worker", "disconnected", false, [0, false, 100, false]],
    ["worker", "auth", true, [0, false]],
    ["closing worker", "timeout", true, [0, false]],
    ["producer", "timeout", true, [0, false]],
  ] as const)("of a %s that fails with %s (sent: %s) has these tries: %j", async (who, code, sent, expected) => {
    const options = { worker: WORKER, "closing worker": { outageWait: () => 5000 }, producer: {} }[who];
    const { clock, session, elapsed } = setup(options);
    const tries: unknown[] = [];
    const calling = session
      .call(async (mayHaveRun) => {
        if (tries.push(elapsed(), mayHaveRun) === 2) throw new EchoMQError(code, "no", { details: { sent } });
      })
      .catch(codeOf);
    await clock.advance(100);
    const isResent = expected.length > 2;
    expect([await calling, tries]).toEqual([isResent ? undefined : code, expected]);
    expect(session.sender.hasGivenUp).toBe(!isResent && code === "timeout");
  });

  it.each([
    [2999, "disconnected"],
    [3000, "done"],
  ])("that is cut 20 times, each after %i ms, ends as %s", async (afterMs, expected) => {
    const { clock, session } = setup();
    let tries = 0;
    const calling = session.call(async () => {
      clock.shift(afterMs);
      if (++tries <= 20) throw new EchoMQError("disconnected", "cut");
      return "done";
    });
    expect(await calling.catch(codeOf)).toBe(expected);
  });

  it.each([true, false])(
    "that takes 3 seconds shows an outage, once in 2 minutes, on a server only (%s)",
    async (isServer) => {
      const { clock, session } = setup(WORKER, isServer);
      const seen = [];
      for (const [pauseMs, takesMs] of [
        [0, 2999],
        [1, 3000],
        [120_000, 3000],
        [0, 3000],
      ] as const) {
        clock.shift(pauseMs);
        await session.call(async () => clock.shift(takesMs));
        seen.push(Math.max(session.sender.troubleAt - NOW, 0));
      }
      expect(seen).toEqual(isServer ? [0, 6000, 6000, 132_000] : [0, 0, 0, 0]);
    },
  );
});

describe("closing", () => {
  it.each([
    ["ready", false, 6000],
    ["ready", true, 0],
    ["down", false, 0],
    ["connecting", false, 5000],
  ] as const)("while %s (force: %s) waits %i ms for work that takes 6 seconds", async (state, force, waitMs) => {
    const { clock, session, setState, sleep, leases } = setup();
    setState(state);
    const calls = [session.run(() => sleep(1000)), session.run(() => sleep(6000)), session.close(force)];
    await clock.advance(6000);
    await Promise.all(calls);
    expect([leases, session.isClosed]).toEqual([["open at 0", `release at ${waitMs}`], true]);
  });

  it("stops waiting when the connection goes down, and leaves no timer", async () => {
    const { clock, session, setState, send } = setup(WORKER);
    setState("connecting");
    const [call, closing] = [send(), session.close(false)];
    setState("down");
    await closing;
    expect([await call, session.sender.hasGivenUp, clock.timerCount]).toEqual(["closed", true, 0]);
  });

  it("ends the resending of a call", async () => {
    const { session } = setup(WORKER);
    let tries = 0;
    const calling = session.call(async () => {
      tries++;
      await session.close(true);
      throw new EchoMQError("disconnected", "cut");
    });
    expect([await calling.catch(codeOf), tries]).toEqual(["disconnected", 1]);
  });

  it("lets later calls share a new connection, which closes after 100 idle ms", async () => {
    const { clock, session, send, leases } = setup({ mayReconnect: () => true });
    await session.close(false);
    for (const waitMs of [10, 99, 200]) {
      await clock.advance(waitMs);
      await send();
    }
    expect(leases).toEqual(["open at 0", "release at 0", "open at 10", "release at 209", "open at 309"]);
  });
});

it("work with the same key runs in order, also after a failure, and other work does not wait", async () => {
  const { clock, session, sleep, elapsed } = setup();
  const work = (key: string, ms: number) => session.inOrder(key, () => sleep(ms).then(elapsed));
  const failing = session
    .inOrder("a", () => sleep(10).then(() => Promise.reject(new Error("no"))))
    .catch(() => "failed");
  const calls = [failing, work("a", 10), work("b", 5)];
  await clock.advance(15);
  calls.push(work("a", 1));
  await clock.advance(10);
  expect(await Promise.all(calls)).toEqual(["failed", 20, 5, 21]);
});

it("a single add gets its ID after an earlier bulk", async () => {
  const { session } = setup({}, false);
  const used: string[][] = [];
  await Promise.all([2, 1, 1].map((count) => session.withIds(count, async (ids) => used.push(ids))));
  expect(used.map((ids) => ids.length)).toEqual([2, 1, 1]);
  expect(used.flat()).toEqual([...new Set(used.flat())].sort());
});

it.each(["succeeds", "fails"])(
  "reads beyond 500 wait for the first wave, and share its fate if it %s",
  async (fate) => {
    const waves = new ReadWaves();
    let [started, end] = [0, () => {}];
    const reply = new Promise<string>((resolve, reject) => {
      end = () => (fate === "fails" ? reject(new Error("no")) : resolve("read"));
    });
    const read = () => (++started <= 500 ? reply.then(String) : Promise.resolve("read"));
    const reads = Array.from({ length: 502 }, () => waves.run(read).catch(() => "failed"));
    expect(started).toBe(500);
    end();
    expect(new Set(await Promise.all(reads))).toEqual(new Set([fate === "fails" ? "failed" : "read"]));
    expect(await waves.run(async () => "later")).toBe("later");
  },
);

describe("the lock of a migration", () => {
  const LOCK = "{emq}:migration";

  function migrations() {
    const world = setup({}, false);
    const open = () => new MigrationSession(() => borrowed(world.engine), { report: () => undefined });
    return { ...world, open };
  }

  it("makes a second one wait for as long as the first is alive", async () => {
    const { clock, engine, open, sleep, elapsed } = migrations();
    let waits = 0;
    const first = open().exclusively(
      () => sleep(31_100),
      () => waits--,
    );
    await clock.advance(30_500);
    const second = open().exclusively(
      async () => elapsed(),
      () => waits++,
    );
    await clock.advance(1000);
    await first;
    expect([await second, waits, await engine.command(["GET", LOCK])]).toEqual([31_250, 3, null]);
  });

  it.each([
    [19_999, "sent"],
    [20_000, "queue_changed"],
  ])("after its holder was frozen for %i ms, a call ends as %s", async (frozenMs, expected) => {
    const { clock, open } = migrations();
    const session = open();
    const work = async () => {
      await clock.settle();
      clock.shift(frozenMs);
      return await session.call(async () => "sent");
    };
    expect(await session.exclusively(work, () => undefined).catch(codeOf)).toBe(expected);
  });

  it("stops a holder that has lost it, and stays with the new one", async () => {
    const { clock, engine, open } = migrations();
    const session = open();
    const work = async () => {
      await clock.settle();
      await engine.command(["SET", LOCK, "other"]);
      await clock.advance(2000);
      return await session.call(async () => "sent");
    };
    expect(await session.exclusively(work, () => undefined).catch(codeOf)).toBe("queue_changed");
    expect(await engine.command(["GET", LOCK])).toBe("other");
  });
});
