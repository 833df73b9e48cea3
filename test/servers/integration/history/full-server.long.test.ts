/** Lasting history on a server that is nearly or wholly full, by Lua, by the native module and on a cluster. */

import { describe, expect, it, onTestFinished } from "vitest";
import { SnapshotCommands } from "../../../../src/features/history/snapshot-commands.ts";
import { Queue, Worker } from "../../../../src/index.ts";
import { connect } from "../../../../src/runtime/connection/connect.ts";
import { nativeModule, whyNoNative } from "../../../support/server/native-module.ts";
import { startCluster } from "../../../support/server/start-cluster.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import { until } from "../../../support/until.ts";
import { closing, ownServer } from "../connection/everyday-use.ts";
import { fillTo } from "../memory/full-server.ts";

const POLICY = { ageMs: Infinity, isRequired: true, maxBacklogBytes: 2 ** 30 };

async function openOn(kind: string) {
  if (kind === "a cluster") {
    const cluster = await startCluster({ hasReplicas: false });
    onTestFinished(() => cluster.stop());
    return { servers: cluster.primaries, connection: cluster.url };
  }
  const server = await ownServer(kind === "Lua" ? {} : { args: ["--loadmodule", nativeModule()] });
  return { servers: [server], connection: { url: server.url, native: kind === "Lua" ? "off" : "require" } as const };
}

async function setup(kind: string, policy = {}) {
  const { servers, connection } = await openOn(kind);
  const lease = connect(connection);
  onTestFinished(() => lease.release());
  const options = { connection, logger: SILENT };
  const [queue, snapshots] = [closing(new Queue("q", options)), new SnapshotCommands(lease.engine, "q")];
  await snapshots.declare({ ...POLICY, ...policy });
  // The scripts and buffers that a test adds must not change how full the server is.
  for (const tag of ["q", "a", "b", "c"]) await lease.engine.command(["SETRANGE", `padding:{${tag}}`, "20000000", "x"]);
  const end = async () => await queue.cancel((await queue.add("job", 1)).id);
  return {
    options,
    queue,
    snapshots,
    end,
    fill: (share: number) => Promise.all(servers.map((server) => fillTo(server, share))),
    /** Takes two snapshots, of which the first has waited for too long. */
    async fallBehind() {
      await end();
      await lease.engine.command(["HINCRBY", "emq:{q}:past:state", "since", "-10000"]);
      await end();
    },
  };
}

describe.each(["Lua", "a cluster", ...(whyNoNative() ? [] : ["the native module"])])("with %s", (kind) => {
  it("a late backlog refuses new jobs from three quarters of maxmemory, until either cause ends", async () => {
    const { options, queue, snapshots, end, fill, fallBehind } = await setup(kind);
    await fill(0.8);
    await end();
    await fallBehind();
    await expect(queue.add("job", 1)).rejects.toMatchObject({ code: "backlog_full", details: { history: true } });
    expect((await snapshots.status()).isFull).toBe(true);
    await closing(new Queue("other", options)).add("job", 1);
    await fill(0.7);
    await end();
    expect((await snapshots.status()).isFull).toBe(false);
    await fill(0.8);
    await snapshots.drop(await snapshots.readAfter());
    await end();
  });

  it("history that is not required misses endings then, and counts them", async () => {
    const { snapshots, end, fill, fallBehind } = await setup(kind, { isRequired: false });
    await fill(0.8);
    await fallBehind();
    await fill(0.7);
    await end();
    expect(await snapshots.status()).toMatchObject({ waitingCount: 2, missedCount: 1, isFull: false });
  });

  it("the default bound is a quarter of a small maxmemory", async () => {
    const { snapshots, options } = await setup(kind);
    const lease = connect(options.connection);
    await lease.engine.command(["CONFIG", "SET", "maxmemory", "400000000"], "emq:{q}:meta");
    await lease.release();
    await snapshots.declare({ ...POLICY, maxBacklogBytes: undefined });
    expect((await snapshots.status()).policy?.maxBacklogBytes).toBe(100_000_000);
  });

  it("at maxmemory, jobs end with their snapshots, and an archiver can drop them", async () => {
    const { options, queue, snapshots, fill } = await setup(kind);
    const later = { delay: "1h" } as const;
    const [cancelled, removed] = [await queue.add("job", 1, later), await queue.add("job", 1, later)];
    await queue.log(removed.id, "a line");
    await queue.add("job", 1, { ...later, tags: ["bulk"] });
    await queue.add("job", 1, later);
    await queue.add("fails", 1);
    await queue.add("job", 1, { jobId: "a", lane: "acme" });
    await queue.add("job", 1, { ttl: 1 });
    await fill(1.2);
    await expect(queue.add("job", 1)).rejects.toMatchObject({ code: "out_of_memory" });
    await snapshots.declare(POLICY);
    await Promise.all([queue.cancel(cancelled.id), removed.remove()]);
    await queue.cancelJobs({ tag: "bulk" });
    const handlers = { job: () => 1, fails: () => Promise.reject(new Error("no")) };
    closing(new Worker("q", handlers, { ...options, attempts: 1 })).on("failed", () => {});
    await until(async () => (await snapshots.status()).waitingCount === 6);
    await queue.drain({ scheduled: true });
    const page = await snapshots.readAfter();
    const endings = ["cancelled", "cancelled", "completed", "dead", "expired", "removed", "removed"];
    expect(page.map(({ ending }) => ending).toSorted()).toEqual(endings);
    expect(await snapshots.lead("archiver", 1000)).toBe(true);
    await snapshots.noteSaved(page.at(-1)!.sequence);
    expect(await snapshots.drop(page)).toBe(true);
    expect((await queue.doctor()).findings).toEqual([]);
  });
});
