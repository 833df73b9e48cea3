/** A primary that sentinels watch: found by them, followed over a failover, fenced anew on the one that takes over. */

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { Queue, Worker } from "../../../../src/index.ts";
import { checkInvariants } from "../../../../src/integrations/testing/invariants.ts";
import { errorOf } from "../../../support/errors.ts";
import { type SentinelSet, startSentinel } from "../../../support/server/start-sentinel.ts";
import { freePort, type TestServer } from "../../../support/server/start-server.ts";
import { until } from "../../../support/until.ts";
import { openEngine, recordingPorts } from "../valkey/setup-engine.ts";
import { grantsAfter, PASSWORD, rulesWith } from "./access-lines.ts";
import { produce, runClasses, work } from "./whole-api.ts";

/** Two seconds as a rule; sentinels that had too little of the processor distrust their clocks for half a minute. */
const FAILOVER = { timeout: 60_000, interval: 20 };

function useSentinel() {
  let set: SentinelSet | undefined;
  beforeAll(async () => {
    // A stall of the primary must not start a failover. The test that needs one shortens this.
    set = await startSentinel({ downAfterMs: 60_000 });
  }, 420_000);
  afterAll(async () => set?.stop());
  return () => {
    const { primary, replica, sentinels, name } = set as SentinelSet;
    const places = sentinels.map(({ port }) => ({ host: "127.0.0.1", port: port as number }));
    const hosts = places.map(({ host, port }) => `${host}:${port}`).join(",");
    const url = `valkey-sentinel://${hosts}/${name}`;
    return { primary, replica, sentinels, connection: { sentinels: places, name }, url };
  };
}

/** A server that changes its role closes all connections, that of the question too. */
async function isPrimary(server: TestServer): Promise<boolean> {
  const role = await server.command("ROLE").catch(() => "");
  return String(role).startsWith("master");
}

describe("a Sentinel connection", () => {
  const setup = useSentinel();

  it("finds the primary from options or a URL, skipping unreachable sentinels", async () => {
    const { connection, url, primary } = setup();
    await runClasses(connection, "by-options");
    await runClasses(`${url}/2?client=ioredis`, "by-url");
    expect(String(await primary.command("INFO", "keyspace"))).toMatch(/db2:/);
    const absent = { host: "127.0.0.1", port: await freePort() };
    const patient = openEngine({ connection: { ...connection, sentinels: [absent, ...connection.sentinels] } });
    expect(await patient.command(["PING"])).toBe("PONG");
  });

  it("rejects a call with the reason if no sentinel knows the name or none is reachable", async () => {
    const { connection } = setup();
    const unknown = openEngine({ connection: { ...connection, name: "other" }, commandTimeoutMs: 3000 });
    expect(await errorOf(unknown.command(["PING"]))).toMatchObject({
      code: "disconnected",
      message: expect.stringContaining("knows no primary other"),
    });
    const nobody = { sentinels: [{ host: "127.0.0.1", port: await freePort() }], name: "main" };
    const alone = openEngine({ connection: nobody, commandTimeoutMs: 3000 });
    expect(await errorOf(alone.command(["PING"]))).toMatchObject({
      code: "disconnected",
      message: expect.stringMatching(/sentinel 127\.0\.0\.1:\d+: .*ECONNREFUSED/),
    });
  });

  it("works with the documented ACL rules, and fails permanently on a wrong password", async () => {
    const { primary, sentinels } = setup();
    const connection = { ...setup().connection, sentinelUsername: "client", sentinelPassword: PASSWORD };
    for (const sentinel of sentinels)
      await sentinel.command(
        "ACL",
        "SETUSER",
        "client",
        "on",
        `>${PASSWORD}`,
        ...grantsAfter("on the sentinels needs"),
      );
    for (const parts of rulesWith([], "users")) await primary.command(...parts);
    for (const name of ["producer", "worker"])
      await primary.command("ACL", "SETUSER", name, ...grantsAfter("With Sentinel, add"));
    const engineOf = (username: string) => openEngine({ connection: { ...connection, username, password: PASSWORD } });
    await produce(engineOf("producer"), "users");
    await work(engineOf("worker"), "users", openEngine({ connection }));
    for (const sentinel of sentinels)
      await until(async () => / sub=[1-9].* user=client /.test(String(await sentinel.command("CLIENT", "LIST"))));
    for (const server of [primary, ...sentinels]) expect(await server.command("ACL", "LOG")).toEqual([]);
    const wrong = openEngine({ connection: { ...connection, username: "worker", password: "wrong" } });
    expect(await errorOf(wrong.ready())).toMatchObject({ code: "auth", retryable: false });
  });

  it("follows a failover without loss, and checks the version on the new primary", async () => {
    const { connection, primary, replica, sentinels } = setup();
    const seen = new Set<string>();
    const worker = new Worker("mail", async (job) => void seen.add(job.name), { connection, heartbeatInterval: "1s" });
    const queue = new Queue("mail", { connection });
    onTestFinished(async () => void (await Promise.all([worker.close(), queue.close()])));
    await queue.add("before", {});
    await until(() => seen.has("before"));
    const ports = recordingPorts();
    const engine = openEngine({ connection, ports });
    await engine.ready();
    await primary.command("WAIT", "1", "1000");
    for (const sentinel of sentinels) {
      await sentinel.command("SENTINEL", "SET", connection.name, "down-after-milliseconds", "500");
    }
    await primary.kill();
    const during = queue.add("during", {}, { retryOnDisconnect: "100s" });
    await expect.poll(() => isPrimary(replica), FAILOVER).toBe(true);
    expect((await during).outcome).toBe("added");
    const add = async () => {
      const job = await queue.add("after", {}).catch(() => undefined);
      return job !== undefined;
    };
    await expect.poll(add, FAILOVER).toBe(true);
    await until(() => seen.has("after") && seen.has("during"));
    expect(await engine.command(["PING"])).toBe("PONG");
    expect(await checkInvariants(engine, "mail")).toEqual([]);
    // The reasons of one outage, each once, and its end.
    expect(ports.logger.lines.length).toBeLessThanOrEqual(7);

    await replica.command("SET", "{emq}:version", "echomq:9.0.0");
    const late = openEngine({ connection });
    expect(await errorOf(late.ready())).toMatchObject({ code: "fence", details: { found: "echomq:9.0.0" } });
  }, 150_000);
});
