/** A supplied client is used through its public interface, is never closed, and runs no operation twice. */

import { Redis as IoRedis } from "ioredis";
import { Redis as IoValkey } from "iovalkey";
import { describe, expect, it, onTestFinished } from "vitest";
import type { LibraryClient } from "../../../../src/storage/valkey/client-types.ts";
import { errorOf } from "../../../support/errors.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { until } from "../../../support/until.ts";
import { everydayUse } from "../connection/everyday-use.ts";
import { openEngine, untilState } from "./setup-engine.ts";

interface OwnClient extends LibraryClient {
  get(key: string): Promise<string | null>;
  set(key: string, value: string): Promise<unknown>;
  select(db: number): Promise<unknown>;
  subscribe(channel: string): Promise<unknown>;
  quit(): Promise<unknown>;
  listenerCount(event: string): number;
}

type Options = Record<string, unknown>;

const LIBRARIES: readonly (readonly [string, (options: Options) => OwnClient])[] = [
  ["iovalkey", (options) => new IoValkey(options) as unknown as OwnClient],
  ["ioredis on protocol 2", (options) => new IoRedis({ protocol: 2, ...options }) as unknown as OwnClient],
  ["ioredis on protocol 3", (options) => new IoRedis({ protocol: 3, ...options }) as unknown as OwnClient],
];

describe.each(LIBRARIES)("a supplied %s client", (_name, make) => {
  const server = useServer();
  const setup = async (options: Options = {}) => {
    await server().command("FLUSHALL");
    const client = make({ path: server().socketPath, ...options });
    client.on("error", () => {});
    onTestFinished(() => client.disconnect());
    return client;
  };

  it("is duplicated for every socket, and unchanged after close", async () => {
    const client = await setup();
    const engine = openEngine({ connection: client });
    await engine.ready();
    expect(await engine.command(["SET", "k", "\u00ff\u0000"])).toBe("OK");
    expect(await engine.command(["GET", "k"])).toBe("\u00ff\u0000");
    const counter = { tokens: 0 };
    engine.listenForWake("emq:{q}:wake", { onToken: () => counter.tokens++, onLost() {} }).arm();
    const received: string[] = [];
    await engine.subscribe("c", (payload) => received.push(payload));
    await engine.command(["LPUSH", "emq:{q}:wake", "1"]);
    await engine.command(["PUBLISH", "c", "m"]);
    await until(() => counter.tokens === 1 && received.length === 1);
    expect(
      String(await server().command("CLIENT", "LIST"))
        .trim()
        .split("\n"),
    ).toHaveLength(5);

    const listeners = ["error", "end", "ready"].map((event) => client.listenerCount(event));
    await engine.close();
    expect(client.status).toBe("ready");
    await client.set("still", "mine");
    expect(await client.get("still")).toBe("mine");
    expect(["error", "end", "ready"].map((event) => client.listenerCount(event))).toEqual(
      listeners.map((count) => count - 1),
    );
    await until(
      async () =>
        String(await server().command("CLIENT", "LIST"))
          .trim()
          .split("\n").length === 2,
    );
  });

  it("is connected if it is lazy, and awaited if it is connecting", async () => {
    const lazy = await setup({ lazyConnect: true });
    const engine = openEngine({ connection: lazy });
    expect(await engine.command(["PING"])).toBe("PONG");
  });

  it("runs no command twice when the library would resend calls in flight", async () => {
    const client = await setup({ autoResendUnfulfilledCommands: true, maxRetriesPerRequest: null });
    const engine = openEngine({ connection: client });
    const id = String(await engine.command(["CLIENT", "ID"]));
    // All calls must be written before the server closes the socket.
    server().freeze();
    const acts = [
      engine.command(["CLIENT", "KILL", "ID", id, "SKIPME", "no"]),
      ...Array.from({ length: 10 }, () => engine.command(["INCR", "n"])),
    ];
    server().thaw();
    const ends = await Promise.allSettled(acts);
    for (const end of ends.slice(1))
      expect(end).toMatchObject({ status: "rejected", reason: { code: "disconnected" } });
    await untilState(engine, "ready");
    // Commands that the library resent came first, and none was a transition.
    expect(await engine.command(["GET", "n"])).toBeNull();
    expect(await client.get("n")).toBeNull();
  });

  it("keeps working through the reconnects that its owner configured", { tags: "slow" }, async () => {
    const client = await setup();
    const engine = openEngine({ connection: client });
    await engine.ready();
    client.disconnect(true);
    expect(await engine.command(["PING"])).toBe("PONG");
    await new Promise((resolve) => client.on("ready", resolve));
    await client.quit();
    await untilState(engine, "down");
    const waiting = engine.command(["PING"]);
    await client.connect();
    expect(await waiting).toBe("PONG");
  });

  it("needs no undocumented member of the client or its duplicates", { tags: "slow" }, async () => {
    const documented = (client: LibraryClient): LibraryClient => ({
      get status() {
        return client.status;
      },
      options: client.options,
      connect: () => client.connect(),
      disconnect: () => client.disconnect(),
      duplicate: (override) => documented(client.duplicate(override)),
      callBuffer: (name, args) => client.callBuffer(name, args),
      on: (event, listener) => client.on(event, listener),
      removeListener: (event, listener) => client.removeListener(event, listener),
      getMaxListeners: () => client.getMaxListeners(),
      setMaxListeners: (count) => client.setMaxListeners(count),
      sendCommand: () => expect.unreachable(),
    });
    await everydayUse(documented(await setup()));
  });

  it("keeps binary hash fields intact", async () => {
    const engine = openEngine({ connection: await setup({ protocol: 2 }) });
    const fields = ["\u00ff", "\u00fe", "__proto__", "", "1", "x"];
    await engine.command(["HSET", "h\u00ff", ...fields]);
    expect(await engine.command(["HGETALL", "h\u00ff"])).toEqual(fields);
  });

  it.for(["+client", "-client"])("uses the database chosen with select(), with the ACL rule %s", async (rule) => {
    await server().command("ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all", rule);
    const client = await setup({ username: "app", password: "secret" });
    await client.select(5);
    const engine = openEngine({ connection: client });
    const counter = { tokens: 0 };
    engine.listenForWake("emq:{q}:wake", { onToken: () => counter.tokens++, onLost() {} }).arm();
    await engine.command(["LPUSH", "emq:{q}:wake", "1"]);
    await until(() => counter.tokens === 1);
    expect(await server().command("EXISTS", "{emq}:version")).toBe(0);
  });

  it("is rejected with a key prefix, because the keys are the protocol", async () => {
    const client = await setup({ keyPrefix: "app:" });
    expect(() => openEngine({ connection: client })).toThrow(
      expect.objectContaining({ code: "invalid_connection", message: expect.stringContaining("keyPrefix") }),
    );
  });

  it("is rejected in subscriber mode", async () => {
    const client = await setup({ protocol: 2 });
    await client.subscribe("mine");
    const engine = openEngine({ connection: client });
    const rejection = { code: "invalid_connection", message: expect.stringContaining("subscribed") };
    expect(await errorOf(engine.ready())).toMatchObject(rejection);
    expect(await errorOf(engine.command(["PING"]))).toMatchObject(rejection);
  });
});
