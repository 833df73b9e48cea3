/** Client features that the conformance suite does not cover, on the oldest and newest supported servers. */

import { describe, expect, it, onTestFinished } from "vitest";
import { groupStates, StreamGroup } from "../../../../src/features/stream/stream-group.ts";
import { EventStream, exportQueues, importQueues, Queue, Worker } from "../../../../src/index.ts";
import { CONDA_SERVERS, condaServer } from "../../../support/server/conda-server.ts";
import { nativeModule, whyNoNative } from "../../../support/server/native-module.ts";
import { startCluster } from "../../../support/server/start-cluster.ts";
import { startReplica } from "../../../support/server/start-server.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { until } from "../../../support/until.ts";
import { openEngine } from "../valkey/setup-engine.ts";
import { closing, everydayUse, ownServer } from "./everyday-use.ts";

describe.each(Object.keys(CONDA_SERVERS) as (keyof typeof CONDA_SERVERS)[])("%s", (name) => {
  it("runs jobs, events and streams", async () => {
    const { url: connection } = await ownServer(await condaServer(name));
    await everydayUse(connection);
    expect(await groupStates(openEngine({ connection }), "emq:{mail}:stream:paid")).toMatchObject([{ name: "g" }]);
  });

  it("counts the lag of a group that joins a stream at its end", async () => {
    const { url: connection } = await ownServer(await condaServer(name));
    const stream = closing(new EventStream("mail", "paid", { connection }));
    await stream.append({ n: "1" });
    const place = { queue: "mail", stream: "paid", group: "g", consumer: "c" };
    await new StreamGroup(openEngine({ connection }), place).create("end");
    await stream.append({ n: "2" });
    expect(await stream.groups()).toMatchObject([{ lag: 1 }]);
  });

  it("exports and imports a queue with its expiry times", async () => {
    const options = await condaServer(name);
    const [from, to] = [await ownServer(options), await ownServer(options)];
    const connection = from.url;
    await closing(new Queue("mail", { connection })).add("a", {}, { deduplication: { id: "d", ttl: "1h" } });
    await closing(new EventStream("mail", "paid", { connection })).append({ n: "1" });
    await importQueues(exportQueues({ connection, queues: ["mail"] }), { connection: to.url });
    expect(Number(await to.command("PTTL", "emq:{mail}:de:d")) / 3_600_000).toBeCloseTo(1, 1);
    expect(await to.command("XLEN", "emq:{mail}:stream:paid")).toBe(1);
  });

  it("confirms adds on a replica, and confirms earlier writes when memory is full", async () => {
    const options = { ...(await condaServer(name)), config: { "repl-diskless-sync-delay": "0" } };
    const primary = await ownServer({ ...options, tcp: true });
    const replica = await startReplica(primary, options);
    onTestFinished(() => replica.stop());
    const durability = { replicas: 1, fsync: false, claims: false, timeoutMs: 30_000 };
    const engine = openEngine({ connection: primary.url, durability });
    const { id } = await closing(new Queue("mail", { connection: engine })).add("a", {});
    expect(await replica.command("EXISTS", `emq:{mail}:job:${id}`)).toBe(1);
    await primary.command("CONFIG", "SET", "maxmemory", "1");
    await expect(engine.confirmDurable("emq:{mail}:pending")).resolves.toBeUndefined();
  });

  it("reports full memory by its code", async () => {
    const server = await ownServer(await condaServer(name));
    const queue = closing(new Queue("mail", { connection: server.url }));
    queue.on("error", () => {});
    await queue.add("a", {});
    await server.command("CONFIG", "SET", "maxmemory", "1");
    await expect(queue.add("a", {})).rejects.toMatchObject({ code: "out_of_memory" });
  });
});

it.skipIf(whyNoNative())(
  withReason("runs each job once while Valkey 9 migrates its slot atomically with the module", whyNoNative()),
  async () => {
    const server = { ...(await condaServer("Valkey 9")), config: { loadmodule: nativeModule() } };
    const cluster = await startCluster({ primaries: 2, hasReplicas: false, server });
    onTestFinished(() => cluster.stop());
    const connection = { url: cluster.url, native: "require", commandTimeoutMs: 60_000 } as const;
    const queue = closing(new Queue("mail", { connection }));
    const [added, ran]: [string[], string[]] = [[], []];
    closing(new Worker("mail", (job) => void ran.push(job.id), { connection }));
    const add = async () => added.push((await queue.add("a", {}, { delay: 50 })).id);
    for (const tag of ["mail", "emq"]) {
      const slot = String(await cluster.primaries[0]!.command("CLUSTER", "KEYSLOT", tag));
      const source = await cluster.ownerOf(Number(slot));
      const target = cluster.primaries.find((node) => node !== source)!;
      await add();
      await source.command("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", await cluster.idOf(target));
      await until(async () => (await add()) > 0 && (await cluster.ownerOf(Number(slot), source)) === target);
      await add();
    }
    await until(async () => (await queue.getJobCounts("completed")).completed === added.length);
    expect(ran.toSorted()).toEqual(added.toSorted());
    for (const node of cluster.primaries) expect(await node.command("INFO", "commandstats")).toMatch(/emq\.admit/i);
  },
);
