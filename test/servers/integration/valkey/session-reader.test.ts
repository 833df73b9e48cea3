/** The sockets of EchoMQ's own iovalkey, which EchoMQ reads itself. */

import { describe, expect, it } from "vitest";
import { bytesOf } from "../../../../src/protocol/bytes.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { runOnSession } from "../../../../src/storage/valkey/call/run-on-session.ts";
import { loadClient } from "../../../../src/storage/valkey/client.ts";
import { parseConnection } from "../../../../src/storage/valkey/connection.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { startFakeServer } from "../connection/fake-server.ts";
import { openEngine } from "./setup-engine.ts";

describe("a socket of iovalkey", () => {
  const server = useServer();

  it("logs in with UTF-8, although calls are byte strings", async () => {
    await server().command(
      "ACL",
      "SETUSER",
      bytesOf("zo\u00eb"),
      "on",
      bytesOf(">p\u00e4ss\u20ac"),
      "~*",
      "&*",
      "+@all",
    );
    const engine = openEngine({ connection: { url: server().url, username: "zo\u00eb", password: "p\u00e4ss\u20ac" } });
    expect(await engine.command(["ACL", "WHOAMI"])).toBe(bytesOf("zo\u00eb"));
  });

  it("keeps apart the long replies that two sockets read in turns", async () => {
    const values = ["\u00fe", "\r"].map((byte) => byte.repeat(1_000_000));
    const replies = await Promise.all(
      values.map((value) => openEngine({ connection: server().url }).command(["ECHO", value])),
    );
    expect(replies.map((reply, at) => reply === values[at])).toEqual([true, true]);
  });

  it("does not take a reply for a published message", async () => {
    const engine = openEngine({ connection: server().url });
    await engine.command(["RPUSH", "list", "message", "channel", "text"]);
    expect(await engine.command(["LRANGE", "list", "0", "-1"])).toEqual(["message", "channel", "text"]);
  });

  it.each([
    ["another protocol", "HTTP/1.1 400 Bad Request\r\n", "not RESP2"],
    ["a reply without a request", "+OK\r\n", "without a request"],
    ["an error without a request", "-ERR max number of clients reached\r\n", "max number of clients"],
  ])("ends after %s, and reports it", async (_name, surplus, reason) => {
    const { port } = await startFakeServer(() => `+PONG\r\n${surplus}`);
    const ports = nodePorts();
    const client = await loadClient(parseConnection({ host: "127.0.0.1", port }), ports);
    const error = await new Promise((onEnd) => {
      const session = client.open("command", {
        onOpen: () => void runOnSession(session, ["PING"], { clock: ports.clock, timeoutMs: 30_000 }),
        onMessage() {},
        onEnd,
      });
    });
    expect(String(error)).toContain(reason);
  });
});
