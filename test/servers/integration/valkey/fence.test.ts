/** The version check on a real server: which clients pass, and the permanent errors of the others. */

import { describe, expect, it } from "vitest";
import type { ValkeyEngineOptions } from "../../../../src/storage/valkey/valkey-engine.ts";
import { errorOf } from "../../../support/errors.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { until } from "../../../support/until.ts";
import { openEngine, recordingPorts, WAYS } from "./setup-engine.ts";

const KEY = "{emq}:version";

describe.each(WAYS)("the protocol version check with %s", (_name, way) => {
  const server = useServer();
  const setup = async (before: readonly (readonly string[])[], options: Partial<ValkeyEngineOptions> = {}) => {
    await server().command("CONFIG", "SET", "requirepass", "");
    await server().command("FLUSHALL");
    for (const parts of before) await server().command(...parts);
    return openEngine({ connection: { ...way, url: server().url }, ...options });
  };

  it("sets a missing version, which the next client accepts", async () => {
    const engine = await setup([]);
    await engine.ready();
    expect(await server().command("GET", KEY)).toBe("echomq:4.0.0");
    await openEngine({ connection: { ...way, url: server().url } }).ready();
    expect(engine.state).toBe("ready");
  });

  it("accepts a missing version without setting it when read-only", async () => {
    const engine = await setup([], { isReadonly: true });
    await engine.ready();
    expect(await server().command("EXISTS", KEY)).toBe(0);
  });

  it("permanently rejects another version before any call is sent", async () => {
    const engine = await setup([["SET", KEY, "echomq:3.0.0"]]);
    const act = engine.command(["SET", "written", "1"]);
    for (const error of [await errorOf(engine.ready()), await errorOf(act), await errorOf(engine.command(["PING"]))]) {
      expect(error).toMatchObject({
        code: "fence",
        retryable: false,
        details: { found: "echomq:3.0.0", expected: "echomq:4.0.0" },
      });
    }
    expect(await server().command("EXISTS", "written")).toBe(0);
    expect(engine.state).toBe("down");
  });

  it("accepts another version if the client is configured for it", async () => {
    const engine = await setup([["SET", KEY, "echomq:3.0.0"]], { wireVersion: "echomq:3.0.0" });
    await engine.ready();
    expect(await engine.command(["PING"])).toBe("PONG");
  });

  it("permanently rejects a version key of the wrong type", async () => {
    const engine = await setup([["LPUSH", KEY, "x"]]);
    expect(await errorOf(engine.ready())).toMatchObject({ code: "fence", retryable: false });
  });

  it("fails permanently if the server needs a password", async () => {
    await setup([]);
    await server().command("CONFIG", "SET", "requirepass", "secret");
    const engine = openEngine({ connection: { ...way, url: server().url } });
    const wrong = openEngine({ connection: { ...way, url: server().url, password: "guess" } });
    const right = openEngine({ connection: { ...way, url: server().url, password: "secret" } });
    const errors = [await errorOf(engine.ready()), await errorOf(wrong.ready())];
    await right.command(["CONFIG", "SET", "requirepass", ""]);
    expect(errors[0]).toMatchObject({ code: "auth", message: expect.stringMatching(/^NOAUTH/) });
    expect(errors[1]).toMatchObject({ code: "auth", message: expect.stringMatching(/^WRONGPASS/) });
  });

  it("fails permanently if the user may not read or set the version", async () => {
    await setup([["ACL", "SETUSER", "narrow", "on", ">pw", "~emq:*", "+@all"]]).then((engine) => engine.close());
    await server().command("DEL", KEY);
    const engine = openEngine({ connection: { ...way, url: server().url, username: "narrow", password: "pw" } });
    expect(await errorOf(engine.ready())).toMatchObject({ code: "permission", retryable: false });
    await server().command("ACL", "SETUSER", "reader", "on", ">pw", "%R~*", "+@read", "+@connection", "+info");
    const reader = openEngine({ connection: { ...way, url: server().url, username: "reader", password: "pw" } });
    expect(await errorOf(reader.ready())).toMatchObject({ code: "permission" });
    const modest = openEngine({
      connection: { ...way, url: server().url, username: "reader", password: "pw" },
      isReadonly: true,
    });
    await modest.ready();
  });

  it("lets exactly one of two racing clients set the version", async () => {
    await setup([]);
    const connection = { ...way, url: server().url };
    const hosts = ["echomq:4.0.0", "echomq:3.0.0", "echomq:4.0.0", "echomq:3.0.0"].map((wireVersion) =>
      openEngine({ connection, wireVersion }),
    );
    const ends = await Promise.allSettled(hosts.map((host) => host.ready()));
    const winner = await server().command("GET", KEY);
    const expected = hosts.map((_, at) => ((at % 2 === 0) === (winner === "echomq:4.0.0") ? "fulfilled" : "rejected"));
    expect(ends.map((end) => end.status)).toEqual(expected);
  });

  it("runs again on every reconnect, and then fails permanently on a mismatch", async () => {
    const engine = await setup([]);
    await engine.ready();
    await server().command("SET", KEY, "echomq:5.0.0");
    await server().command("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
    await until(() => engine.state === "down");
    expect(await errorOf(engine.ready())).toMatchObject({ code: "fence", details: { found: "echomq:5.0.0" } });
    expect(await errorOf(engine.command(["PING"]))).toMatchObject({ code: "fence" });
  });

  it("fails permanently on a missing database instead of using another", async () => {
    await setup([]);
    const engine = openEngine({ connection: { ...way, url: server().url, db: 99 } });
    const write = engine.command(["SET", "stray", "1"]);
    expect(await errorOf(engine.ready())).toMatchObject({
      code: "invalid_connection",
      message: expect.stringMatching(/^The server has no database 99: ERR/),
    });
    expect(await errorOf(write)).toMatchObject({ code: "invalid_connection" });
    expect(await server().command("EXISTS", "stray")).toBe(0);
  });

  it("inspects the server that passes the check, not one that an earlier attempt reached", async () => {
    // As during a failover, the address first leads to a server on which the missing version cannot be set.
    const ports = recordingPorts();
    const engine = await setup([["CONFIG", "SET", "min-replicas-to-write", "1"]], { ports });
    await until(() => ports.logger.lines.some((line) => line.message.includes("NOREPLICAS")));
    await server().command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", "64mb");
    await server().command("CONFIG", "SET", "min-replicas-to-write", "0");
    await engine.ready();
    const error = await errorOf(engine.act("ADMIT", [], []));
    await server().command("CONFIG", "SET", "maxmemory-policy", "noeviction", "maxmemory", "0");
    expect(error.code).toBe("evicting_server");
  });
});
