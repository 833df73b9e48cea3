/** The blocking socket for streams notifies every waiter, delays no commands and never polls. */

import { describe, expect, it } from "vitest";
import type { EntryListener } from "../../../../src/core/engine/engine.ts";
import type { ValkeyEngineOptions } from "../../../../src/storage/valkey/valkey-engine.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { until } from "../../../support/until.ts";
import { blockedLines, openOnEmpty, WAYS } from "./setup-engine.ts";

const streamKey = (queue: string | number): string => `emq:{${queue}}:stream:s`;

/** A listener that counts, and can be awaited. */
class Counter implements EntryListener {
  entries = 0;
  losses = 0;
  onEntry(): void {
    this.entries += 1;
  }
  onLost(): void {
    this.losses += 1;
  }
}

describe.each(WAYS)("waiting for stream entries with %s", (_name, way) => {
  const server = useServer();
  const setup = async (options: Partial<ValkeyEngineOptions> = {}) => {
    const engine = await openOnEmpty(server(), way, options);
    const listen = (queue: string | number) => {
      const counter = new Counter();
      return { counter, handle: engine.listenForEntries(streamKey(queue), counter) };
    };
    const add = (queue: string | number, id = "*") => server().command("XADD", streamKey(queue), id, "f", "v");
    return { engine, listen, add };
  };
  const blocked = () => blockedLines(server());
  const untilBlocked = (count = 1) => until(async () => (await blocked()).length === count);

  it("notifies every waiter without consuming entries", async () => {
    const { listen, add } = await setup();
    const [one, other] = [listen("q"), listen("q")];
    one.handle.arm("0-0");
    other.handle.arm("0-0");
    await untilBlocked();
    await add("q", "5-1");
    await until(() => one.counter.entries === 1 && other.counter.entries === 1);
    expect(await server().command("XLEN", streamKey("q"))).toBe(1);
    one.handle.arm("5-1");
    await untilBlocked();
    await add("q", "5-2");
    await until(() => one.counter.entries === 2);
    expect(other.counter.entries).toBe(1);
  });

  it("notifies at once of an existing entry", async () => {
    const { listen, add } = await setup({ beatMs: 5000 });
    await add("q", "5-10");
    const { counter, handle } = listen("q");
    handle.arm("5-9");
    await until(() => counter.entries === 1);
  });

  it("adds another stream or a lower ID to a wait in progress", async () => {
    const { listen, add } = await setup({ beatMs: 5000 });
    await add("a", "5-1");
    const first = listen("a");
    first.handle.arm("5-1");
    await untilBlocked();
    const second = listen("b");
    second.handle.arm("0-0");
    const third = listen("a");
    third.handle.arm("0-0");
    const startedAt = performance.now();
    await add("b");
    await until(() => second.counter.entries === 1 && third.counter.entries === 1);
    expect(performance.now() - startedAt).toBeLessThan(4000);
  });

  it("serves fifty streams on one socket without delaying commands", { tags: "slow" }, async () => {
    const { engine, listen, add } = await setup({ beatMs: 5000 });
    const places = Array.from({ length: 50 }, (_, queue) => listen(queue));
    for (const { handle } of places) handle.arm("0-0");
    await untilBlocked();
    expect(await engine.command(["PING"])).toBe("PONG");
    for (let queue = 0; queue < 50; queue++) await add(queue);
    await until(() => places.every(({ counter }) => counter.entries === 1));
  });

  it("ends when the engine closes, and soon after the last waiter leaves", async () => {
    const { engine, listen } = await setup({ beatMs: 5000 });
    const { counter, handle } = listen("q");
    handle.arm("0-0");
    await untilBlocked();
    handle.disarm();
    await untilBlocked(0);
    handle.arm("0-0");
    await untilBlocked();
    await engine.close();
    expect(counter.entries).toBe(0);
    await untilBlocked(0);
  });

  it("reports a lost socket, and waits again afterwards", async () => {
    const { listen, add } = await setup();
    const { counter, handle } = listen("q");
    handle.arm("0-0");
    await untilBlocked();
    const id = / ?id=(\d+)/.exec((await blocked())[0] ?? "")?.[1] ?? "";
    await server().command("CLIENT", "KILL", "ID", id);
    await until(() => counter.losses === 1);
    handle.arm("0-0");
    await add("q");
    await until(() => counter.entries === 1);
  });

  it("keeps serving other streams while one key has the wrong type", async () => {
    const { listen, add } = await setup({ beatMs: 100 });
    await server().command("SET", streamKey("bad"), "text");
    const [bad, good] = [listen("bad"), listen("good")];
    bad.handle.arm("0-0");
    good.handle.arm("0-0");
    await add("good");
    await until(() => good.counter.entries === 1);
    expect(bad.counter.entries).toBe(0);
  });

  it.each([
    ["XREAD", "BLOCK", "0", "STREAMS", streamKey("q"), "$"],
    ["xreadgroup", "GROUP", "g", "c", "block", "10", "STREAMS", streamKey("q"), ">"],
    ["XREADGROUP", "group", "streams", "c", "BLOCK", "10", "STREAMS", streamKey("q"), ">"],
  ])("rejects a blocking command on the shared socket: %s %s", async (...parts) => {
    const { engine } = await setup();
    await expect(engine.command(parts)).rejects.toMatchObject({ code: "unsupported" });
  });
});
