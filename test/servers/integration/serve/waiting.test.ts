/** Clients that wait on the project's own server: in which order they are served, by what, and how a wait ends. */

import { describe, expect, it, onTestFinished } from "vitest";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { startServed } from "../../../support/server/start-served.ts";
import { WireClient } from "../../../support/server/wire-client.ts";

const PATIENCE = { timeout: 60_000, interval: 5 };

async function setup() {
  const { soon, later, clock } = nodePorts();
  const ports = { ...createTestPorts({ now: clock.now() }), soon, later };
  const served = await startServed({ embedded: { ports } });
  onTestFinished(() => served.stop());
  const open = async () => {
    const client = await WireClient.connect(served.socketPath);
    onTestFinished(() => client.close());
    return client;
  };
  const writer = await open();
  const blocked = async (count: number) => {
    const line = `blocked_clients:${count}\r`;
    await expect.poll(async () => String(await writer.command("INFO", "clients")), PATIENCE).toContain(line);
  };
  /** Opens so many clients that wait by one command each, one after the other. */
  const wait = async (...commands: readonly (readonly string[])[]) => {
    const waits: Promise<unknown>[] = [];
    for (const command of commands) {
      const client = await open();
      waits.push(client.command(...command).catch((error: Error) => error.message));
      await blocked(waits.length);
    }
    return waits;
  };
  return { ...served, ports, open, writer, wait, blocked };
}

describe("clients blocked on a list", () => {
  it("are served in arrival order, one item each", async () => {
    const { writer, wait } = await setup();
    const waits = await wait(
      ["BLPOP", "l", "0"],
      ["BRPOP", "other", "l", "0"],
      ["BLMOVE", "l", "d", "LEFT", "LEFT", "0"],
    );
    expect(await writer.command("RPUSH", "l", "1", "2", "3", "4")).toBe(4);
    expect(await Promise.all(waits)).toEqual([["l", "1"], ["l", "4"], "2"]);
    expect(await writer.command("LRANGE", "l", "0", "-1")).toEqual(["3"]);
    expect(await writer.command("LRANGE", "d", "0", "-1")).toEqual(["2"]);
  });

  it("are served by an item that another blocked client moves", async () => {
    const { writer, wait } = await setup();
    const waits = await wait(["BLPOP", "second", "0"], ["BLMOVE", "first", "second", "LEFT", "RIGHT", "0"]);
    await writer.command("RPUSH", "first", "x");
    expect(await Promise.all(waits)).toEqual([["second", "x"], "x"]);
  });

  it("see a transaction or a transition atomically", async () => {
    const { writer, wait, engine } = await setup();
    const [wait1] = await wait(["BLPOP", "l", "0"]);
    await writer.command("MULTI");
    await writer.command("RPUSH", "l", "a");
    await writer.command("LPUSH", "l", "b");
    expect(await writer.command("EXEC")).toEqual([1, 2]);
    expect(await wait1).toEqual(["l", "b"]);
    const [wait2] = await wait(["BLPOP", "emq:{q}:wake", "0"]);
    const id = "JOB0Nb1VTbfnu4";
    await engine.act("ADMIT", ["emq:{q}:", "emq:{q}:pending"], ["", "1", id, "payload"]);
    expect(await wait2).toEqual(["emq:{q}:wake", "1"]);
  });

  it("stay blocked if the key changes type or is emptied before their turn", async () => {
    const { writer, wait } = await setup();
    const [waited] = await wait(["BLPOP", "l", "0"]);
    await writer.command("SET", "l", "text");
    await writer.command("DEL", "l");
    await writer.command("MULTI");
    await writer.command("RPUSH", "l", "a");
    await writer.command("DEL", "l");
    await writer.command("EXEC");
    await writer.command("RPUSH", "l", "b");
    expect(await waited).toEqual(["l", "b"]);
  });
});

describe("clients blocked on a stream", () => {
  it("all receive entries added after they blocked, but only one member of a group does", async () => {
    const { writer, wait } = await setup();
    await writer.command("XADD", "s", "1-1", "f", "old");
    await writer.command("XGROUP", "CREATE", "s", "g", "$");
    const waits = await wait(
      ["XREAD", "BLOCK", "0", "STREAMS", "s", "$"],
      ["XREAD", "COUNT", "1", "BLOCK", "0", "STREAMS", "none", "s", "0", "$"],
      ["XREADGROUP", "GROUP", "g", "one", "BLOCK", "0", "STREAMS", "s", ">"],
      ["XREADGROUP", "GROUP", "g", "two", "BLOCK", "5000", "STREAMS", "s", ">"],
    );
    await writer.command("XADD", "s", "2-1", "f", "new");
    const reported = [["s", [["2-1", ["f", "new"]]]]];
    expect(await Promise.all(waits.slice(0, 3))).toEqual([reported, reported, reported]);
    expect(String(await writer.command("INFO", "clients"))).toContain("blocked_clients:1\r");
    await writer.command("XADD", "s", "3-1", "f", "next");
    expect(await waits[3]).toEqual([["s", [["3-1", ["f", "next"]]]]]);
  });
});

describe("clients blocked on a group", () => {
  const GONE = "NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option";

  it.each([
    ["its stream is removed", ["DEL", "s"], GONE],
    ["its stream expires", ["PEXPIREAT", "s", "1"], GONE],
    ["its stream is renamed", ["RENAME", "s", "elsewhere"], GONE],
    ["everything is removed", ["FLUSHALL"], GONE],
    ["its group is removed", ["XGROUP", "DESTROY", "s", "g"], GONE],
    [
      "its stream becomes something else",
      ["SET", "s", "x"],
      "WRONGTYPE Operation against a key holding the wrong kind of value",
    ],
  ])("are unblocked when %s, while plain stream readers stay blocked", async (_, command, rejection) => {
    const { writer, wait, blocked } = await setup();
    await writer.command("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM");
    await writer.command("XGROUP", "CREATE", "s", "other", "$");
    const waits = await wait(
      ["XREADGROUP", "GROUP", "g", "one", "BLOCK", "0", "STREAMS", "s", ">"],
      ["XREAD", "BLOCK", "0", "STREAMS", "s", "$"],
    );
    await writer.command(...command);
    expect(await waits[0]).toBe(rejection);
    await blocked(1);
  });
});

describe("a blocking command", () => {
  it("ends at its timeout, and never without one", { tags: "slow" }, async () => {
    const { wait, ports, blocked } = await setup();
    const [short, long] = await wait(
      ["BLPOP", "l", "1.5"],
      ["XREAD", "BLOCK", "60000", "STREAMS", "s", "$"],
      ["BLPOP", "l", "0"],
    );
    await ports.clock.advance(1500);
    expect(await short).toBeNull();
    await blocked(2);
    await ports.clock.advance(60_000);
    expect(await long).toBeNull();
    await ports.clock.advance(10_000_000);
    await blocked(1);
  });

  it("can be unblocked by another client, as a timeout or an error", async () => {
    const { writer, open } = await setup();
    const client = await open();
    const id = String(await client.command("CLIENT", "ID"));
    for (const [reason, outcome] of [
      [[], null],
      [["TIMEOUT"], null],
      [["ERROR"], "UNBLOCKED client unblocked via CLIENT UNBLOCK"],
    ] as const) {
      expect(await writer.command("CLIENT", "UNBLOCK", id, ...reason)).toBe(0);
      const waited = client.command("BLPOP", "l", "0").catch((error: Error) => error.message);
      await expect.poll(async () => await writer.command("CLIENT", "UNBLOCK", id, ...reason), PATIENCE).toBe(1);
      expect(await waited).toBe(outcome);
    }
  });

  it("delays only its own client's later commands", async () => {
    const { writer, open, blocked } = await setup();
    const client = await open();
    const replies = Promise.all([
      client.command("BLPOP", "l", "0"),
      client.command("INCR", "n"),
      client.command("PING"),
    ]);
    await blocked(1);
    expect(await writer.command("EXISTS", "n")).toBe(0);
    await writer.command("RPUSH", "l", "x");
    expect(await replies).toEqual([["l", "x"], 1, "PONG"]);
  });
});

it("CLIENT LIST shows what each client does, and CLIENT KILL ends only the chosen one", async () => {
  const { ports, open, writer, wait, blocked } = await setup();
  const [waiting] = await wait(["BLPOP", "l", "0"]);
  const busy = await open();
  await ports.clock.advance(3000);
  for (const line of ["CLIENT SETINFO lib-name own", "CLIENT NO-EVICT on", "WATCH a b", "MULTI", "GET a"])
    await busy.command(...line.split(" "));
  const list = async (...filter: string[]) =>
    String(await writer.command("CLIENT", "LIST", ...filter))
      .trimEnd()
      .split("\n")
      .map((line) => Object.fromEntries(line.split(" ").map((pair) => pair.split("=") as [string, string])));
  const clients = await list("TYPE", "normal");
  expect(clients).toMatchObject([
    { flags: "U", cmd: "client|list", multi: "-1", watch: "0", sub: "0", db: "0", resp: "2", user: "default" },
    { flags: "bU", cmd: "blpop", age: "3", idle: "3" },
    { flags: "xUe", multi: "1", watch: "2", idle: "0", "lib-name": "own", "lib-ver": "" },
  ]);
  await writer.command("SET", "a", "1");
  expect(await list("ID", clients[2]!["id"]!)).toMatchObject([{ flags: "xdUe", watch: "0" }]);
  expect(await writer.command("CLIENT", "KILL", "ID", clients[1]!["id"]!, "MAXAGE", "3")).toBe(1);
  await Promise.all([waiting, blocked(0)]);
  expect(await list()).toHaveLength(2);
});
