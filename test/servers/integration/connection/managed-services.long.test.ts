/** The restrictions of managed services (docs/operate/connections.md), each imitated on a local server. */

import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { Cluster } from "iovalkey";
import { expect, it, onTestFinished } from "vitest";
import { FlowProducer, Queue, Worker } from "../../../../src/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { linkScript } from "../../../../src/storage/valkey/call/link-script.ts";
import { createAuthority } from "../../../support/server/certificates.ts";
import { type Restriction, restrictingProxy } from "../../../support/server/restricting-proxy.ts";
import { startCluster } from "../../../support/server/start-cluster.ts";
import { freePort, type TestServer } from "../../../support/server/start-server.ts";
import { until } from "../../../support/until.ts";
import { runJson } from "../../../unit/cli/run.ts";
import { ToolProcess } from "../cli/tool-process.ts";
import { blockedLines } from "../valkey/setup-engine.ts";
import { closing, everydayUse, ownServer } from "./everyday-use.ts";

const blocking =
  (commands: RegExp, error: string): Restriction =>
  (parts) =>
    commands.test(parts.slice(0, 2).join(" ")) ? error.replace("%", parts[0] ?? "") : undefined;

async function oneShard(config: Record<string, string> = {}): Promise<TestServer> {
  const cluster = await startCluster({ primaries: 1, hasReplicas: false, server: { config } });
  onTestFinished(() => cluster.stop());
  return cluster.primaries[0]!;
}

it.each([
  "ERR Command is not available: '%'",
  "ERR unknown command `%`",
  "ERR command '%' is not allowed",
  "ERR Unsupported command: %",
])("works when optional commands fail with: %s", async (error) => {
  const restriction = blocking(/^(?:emq\.|evalsha_ro|client|config|info|keys|module|function|debug)/i, error);
  await everydayUse(await restrictingProxy(await ownServer(), restriction));
});

it.each([
  ["enforces hash slots", oneShard, /^config/i],
  ["lacks CLIENT", ownServer, /^client/i],
  ["lacks CLIENT UNBLOCK", ownServer, /^client unblock/i],
])("blocks on each queue and stream separately if the endpoint %s", async (_, start, blocked) => {
  const server = await start();
  const connection = await restrictingProxy(server, blocking(blocked, "ERR unknown command '%'"));
  for (const name of ["mail", "files"]) await everydayUse(connection, name);
  await until(async () => (await blockedLines(server)).length === 4);
});

it("asks for access to undeclared keys in every script, as Dragonfly requires", async () => {
  const isAllowed = new Map<string, boolean>();
  const restriction: Restriction = ([name = "", first = "", text = ""]) => {
    if (name === "SCRIPT") {
      const sha = createHash("sha1").update(text, "latin1").digest("hex");
      isAllowed.set(sha, /^--!df flags=\S*allow-undeclared-keys/.test(text));
    }
    return isAllowed.get(first) === false ? "ERR script tried accessing undeclared key" : undefined;
  };
  await everydayUse(await restrictingProxy(await ownServer(), restriction));
  expect(new Set(isAllowed.values())).toEqual(new Set([true]));
});

it("reads scores as text where Lua gets them as numbers, as on Dragonfly", async () => {
  const dragonfly = `local math={type=type,floor=math.floor}
    local replies={ZSCORE=1798194989534,ZRANGE={"a",0.5},ZCARD=1}
    local redis={call=function(name) return replies[name] end}\n`;
  const script = linkScript("X", "main", { main: '()return{S("ZSCORE"),S("ZRANGE"),S("ZCARD")}end' });
  const server = await ownServer();
  expect(await server.command("EVAL", dragonfly + script, "0")).toEqual(["1798194989534", ["a", "0.5"], 1]);
});

it.for([
  { server: "Redis 6.2", versions: "", sent: "number" },
  { server: "Redis 7.0", versions: "REDIS_VERSION_NUM=0x7000f", sent: "number" },
  { server: "Redis 7.2.4", versions: "REDIS_VERSION_NUM=0x70204", sent: "string" },
  { server: "Redis 7.2.5", versions: "REDIS_VERSION_NUM=0x70205", sent: "number" },
  { server: "Valkey 7.2", versions: "REDIS_VERSION_NUM=0x70204,VALKEY_VERSION_NUM=0x70205", sent: "string" },
  { server: "Valkey 8.0", versions: "REDIS_VERSION_NUM=0x70204,VALKEY_VERSION_NUM=0x80000", sent: "number" },
])("passes a number to $server as a $sent", async ({ versions, sent }) => {
  const imitation = `local redis={call=function(_,n) return {type(n),n..""} end,${versions}}\n`;
  const script = linkScript("X", "main", { main: '()return S("ECHO",9e8)end' });
  expect(await (await ownServer()).command("EVAL", imitation + script, "0")).toEqual([sent, "900000000"]);
});

it("stays within 3,999 arguments per request", async () => {
  const limit: Restriction = (parts) => (parts.length > 3999 ? "ERR too many arguments" : undefined);
  const connection = await restrictingProxy(await ownServer(), limit);
  const flows = closing(new FlowProducer({ connection }));
  const job = () => ({ name: "a", queueName: "mail", data: {} });
  for (const length of [700, 1600]) await flows.add({ ...job(), children: Array.from({ length }, job) });
  const queue = closing(new Queue("mail", { connection }));
  const opts = (n: number) => ({
    jobId: `j${n}`,
    priority: 1,
    delay: 1,
    attempts: 2,
    deduplication: { id: `d${n}`, ttl: "9000ms" },
  });
  await queue.addBulk(Array.from({ length: 1000 }, (_, n) => ({ name: "a", data: {}, opts: opts(n) })));
  closing(new Worker("mail", () => {}, { connection, concurrency: 1000 }));
  await until(async () => (await queue.getJobCounts("completed")).completed === 3302);
});

it("splits bulk adds below a 10 MB request limit, and fails only a job that exceeds it", async () => {
  const limit: Restriction = (parts) => (parts.join("").length > 1e7 ? "ERR max request size exceeded" : undefined);
  const queue = closing(
    new Queue("mail", {
      connection: { ...(await restrictingProxy(await ownServer(), limit)), commandTimeoutMs: 60_000 },
    }),
  );
  queue.on("error", () => {});
  const bulk = queue.addBulk(Array.from({ length: 22 }, () => ({ name: "a", data: "x".repeat(5e5) })));
  await expect(queue.add("a", "x".repeat(1e7))).rejects.toThrow("max request size");
  await bulk;
  expect((await queue.getJobCounts()).pending).toBe(22);
});

it("reaches a cluster through natMap, with its own sockets or an existing client", async () => {
  const announced = await freePort();
  const server = await oneShard({ "cluster-announce-ip": "127.0.0.1", "cluster-announce-port": String(announced) });
  const outside = await restrictingProxy(server);
  const natMap = { [`127.0.0.1:${announced}`]: outside };
  const client = new Cluster([outside], { natMap });
  onTestFinished(() => client.disconnect());
  await everydayUse({ cluster: [outside], natMap }, "own");
  await everydayUse(client, "borrowed");
});

it("names the URL scheme to use if the server is a cluster node", async () => {
  const address = await restrictingProxy(await ownServer(), blocking(/^get/i, "MOVED 1 127.0.0.1:1"));
  const logger = new RecordingLogger();
  closing(new Queue("mail", { connection: address, logger }));
  await until(() => logger.lines.length > 0);
  expect(logger.lines[0]?.message).toContain("redis-cluster://");
});

it("logs a blocked optional command to the queue's logger", async () => {
  const connection = await restrictingProxy(await ownServer(), blocking(/^(?:sadd|subscribe)/i, "NOPERM %"));
  const logger = new RecordingLogger();
  const queue = closing(new Queue("mail", { connection, logger }));
  closing(new Worker("mail", () => "done", { connection, logger: new RecordingLogger() }));
  expect(await queue.addAndWait("a", {})).toBe("done");
  const has = (text: string) => logger.lines.some(({ message }) => message.includes(text));
  await until(() => has("register the queue") && has("subscribe to job results"));
});

it("rejects a durable add if WAIT is blocked", async () => {
  const connection = await restrictingProxy(await ownServer(), blocking(/^wait/i, "ERR unknown command '%'"));
  const queue = closing(new Queue("mail", { connection, durability: { replicas: 1 } }));
  queue.on("error", () => {});
  await expect(queue.add("a", {})).rejects.toThrow("WAIT");
});

it("connects the CLI to a server with a private certificate", async () => {
  const authority = createAuthority();
  onTestFinished(() => authority.remove());
  const { ca, caPath, client } = authority;
  const { url } = await ownServer({ tcp: true, tls: { caPath, ...authority.server, asksClients: true } });
  const login = ["--tls-cert", client.certPath, "--tls-key", client.keyPath];
  const ping = async (...flags: string[]) => {
    return (await new ToolProcess(["ping", "--url", url, ...login, ...flags], {}).ended).code;
  };
  writeFileSync(`${caPath}.windows`, `\uFEFF${ca.replaceAll("\n", "\r\n")}`, "utf16le");
  expect(await ping()).not.toBe(0);
  expect(await ping("--tls-insecure")).toBe(0);
  expect(await ping("--tls-ca", `${caPath}.windows`, "--tls-servername", "localhost")).toBe(0);
  expect(await ping("--tls-ca", caPath, "--tls-servername", "other.test")).not.toBe(0);
  const source = [...login, "--tls-ca", caPath].map((word) => word.replace(/^--/, "--from-"));
  const migrate = async (flags: string[]) => {
    return await runJson(["migrate", "bullmq", "--from", url, "--dry-run", ...flags]);
  };
  expect((await migrate([])).json).toMatchObject({ error: { message: expect.stringContaining("--from-tls-ca") } });
  expect((await migrate(source)).json).toMatchObject({ error: { code: "queue_absent" } });
});
