/** A slot that moves from one primary to another while its queue is worked on: nothing is lost or runs twice. */

import { describe, expect, it, onTestFinished } from "vitest";
import { Jobs } from "../../../src/features/command/job-commands.ts";
import { Queue, Worker } from "../../../src/index.ts";
import { checkInvariants } from "../../../src/integrations/testing/invariants.ts";
import { slot } from "../../../src/protocol/slot.ts";
import { beginMove, KEYS_PER_MOVE } from "../../support/server/move-slot.ts";
import { startCluster } from "../../support/server/start-cluster.ts";
import type { TestServer } from "../../support/server/start-server.ts";
import { until } from "../../support/until.ts";
import { newIds } from "../integration/connection/whole-api.ts";
import { openEngine, recordingPorts } from "../integration/valkey/setup-engine.ts";

const QUEUE = "moving";
const SLOT = slot(`emq:{${QUEUE}}:`);
/** Jobs that stay in the queue, so that it takes several moves however well the workers keep up. */
const DISTANT_JOBS = 3 * KEYS_PER_MOVE;
/** Calls wait for the whole migration, which a busy machine can stretch beyond the default timeout. */
const COMMAND_TIMEOUT_MS = 120_000;

/** Counts a node's error replies of one class. */
async function rejectionCount(node: TestServer, word: string): Promise<number> {
  const info = String(await node.command("INFO", "errorstats"));
  return Number(new RegExp(`errorstat_${word}:count=(\\d+)`).exec(info)?.[1] ?? 0);
}

describe("a slot migration under load", () => {
  /** Each test has its own cluster, because a failed one may leave the slot migrating. */
  const setup = async () => {
    const cluster = await startCluster({ hasReplicas: false });
    onTestFinished(() => cluster.stop());
    const from = await cluster.ownerOf(SLOT);
    const to = cluster.primaries.find((node) => node !== from) as TestServer;
    return { cluster, from, to, url: cluster.url };
  };

  it("loses no job and runs none twice while producers and workers continue", async () => {
    const { cluster, from, to, url } = await setup();
    const connection = { url, commandTimeoutMs: COMMAND_TIMEOUT_MS };
    const queue = new Queue(QUEUE, { connection });
    const runs = new Map<string, number>();
    const problems: unknown[] = [];
    const handler = async (job: { id: string }) => void runs.set(job.id, (runs.get(job.id) ?? 0) + 1);
    const workers = [1, 2].map(
      () => new Worker(QUEUE, handler, { connection, concurrency: 4, heartbeatInterval: "1s" }),
    );
    for (const worker of workers) worker.on("error", (error) => problems.push(error));
    onTestFinished(async () => void (await Promise.all([...workers, queue].map((each) => each.close()))));
    await queue.addBulk(
      Array.from({ length: DISTANT_JOBS }, () => ({ name: "distant", data: {}, opts: { delay: "1d" } })),
    );
    const added: string[] = [];
    const flow = { isOn: true };
    const produce = async () => {
      while (flow.isOn) {
        const jobs = await queue.addBulk(Array.from({ length: 5 }, () => ({ name: "job", data: { text: "x" } })));
        added.push(...jobs.map((job) => job.id));
        added.push((await queue.add("later", {}, { delay: 50 })).id);
      }
    };
    const producers = [produce(), produce()];
    await until(() => runs.size > 50);

    const move = await beginMove(cluster, SLOT, to);
    expect(await move.finish()).toBeGreaterThan(2);
    const moved = added.length;
    await until(() => added.length > moved + 50);
    flow.isOn = false;
    await Promise.all(producers);
    await until(() => runs.size === added.length || `${runs.size} of ${added.length}`);

    expect(new Set(added).size).toBe(added.length);
    expect([...runs.values()].every((count) => count === 1)).toBe(true);
    expect(problems).toEqual([]);
    expect(await cluster.ownerOf(SLOT)).toBe(to);
    await Promise.all(workers.map((worker) => worker.close()));
    expect(await queue.getJobCounts("scheduled")).toEqual({ scheduled: DISTANT_JOBS });
    expect(await checkInvariants(openEngine({ connection: url }), QUEUE)).toEqual([]);
    expect(await from.command("CLUSTER", "COUNTKEYSINSLOT", String(SLOT))).toBe(0);
  });

  it("suspends writes while a queue's keys are split between nodes, then resumes", async () => {
    const { cluster, from, to, url } = await setup();
    const ports = recordingPorts();
    const engine = openEngine({ connection: url, ports, commandTimeoutMs: COMMAND_TIMEOUT_MS });
    const jobs = new Jobs(engine);
    const newId = newIds();
    const items = Array.from({ length: 60 }, () => ({ id: newId(), payload: "x" }));
    await jobs.enqueueMany(QUEUE, items);
    const move = await beginMove(cluster, SLOT, to);
    await move.keys(items.slice(0, KEYS_PER_MOVE).map(({ id }) => `emq:{${QUEUE}}:job:${id}`));
    // Its keys are now split between the nodes, so both reject the command without effect.
    const claims = jobs.claimBatch(QUEUE, 60, 600_000);
    const rows = await Promise.all(items.map(({ id }) => jobs.getRow(QUEUE, id)));
    expect(rows.every((row) => row?.get("payload") === "x")).toBe(true);
    await until(async () => (await rejectionCount(from, "TRYAGAIN")) + (await rejectionCount(to, "TRYAGAIN")) > 0);
    expect(await rejectionCount(from, "ASK")).toBeGreaterThan(0);
    await move.finish();
    expect(await claims).toHaveLength(60);
    for (const { id } of items) expect(await jobs.complete(QUEUE, id, 1)).toBe("ok");
    expect(await checkInvariants(engine, QUEUE)).toEqual([]);
    expect(ports.logger.lines).toEqual([]);
  });
});
