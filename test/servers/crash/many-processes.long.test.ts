/**
 * Sixteen worker processes on one queue: each job is run once and settled once, and every process has its share.
 */

import { describe, expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../src/index.ts";
import { checkInvariants } from "../../../src/integrations/testing/invariants.ts";
import { connect } from "../../../src/runtime/connection/connect.ts";
import { useServer } from "../../support/server/use-server.ts";
import { type ChildLine, WorkerProcess } from "./worker-process.ts";

const PROCESSES = 16;
const JOBS = 4000;
const DEADLINE_MS = 300_000;

const server = useServer();

describe("sixteen processes on one queue", () => {
  it("run and acknowledge each of four thousand jobs once", async () => {
    const connection = { url: server().url, commandTimeoutMs: DEADLINE_MS };
    const queue = new Queue<{ step: { ms: number } }>("shared", { connection });
    const lease = connect(connection);
    // The workers start on a paused queue, so those that connect in time have to be woken.
    await queue.pause();
    const added = await queue.addBulk(Array.from({ length: JOBS }, () => ({ name: "step", data: { ms: 2 } })));
    const lines: ChildLine[] = [];
    const shares = new Map<WorkerProcess, number>();
    let onAll = (): void => {};
    const all = new Promise<void>((resolve) => {
      onAll = resolve;
    });
    let onEveryProcess = (): void => {};
    const everyProcess = new Promise<void>((resolve) => {
      onEveryProcess = resolve;
    });
    let settled = 0;
    const onLine = (line: ChildLine, worker: WorkerProcess): void => {
      lines.push(line);
      if (line.event === "start") shares.set(worker, (shares.get(worker) ?? 0) + 1);
      if (shares.size === PROCESSES) onEveryProcess();
      if (line.event === "settled" && ++settled === JOBS) onAll();
    };
    // A lease outlives any wait of a busy machine, so no job may run twice for that reason.
    const options = { url: server().url, queue: "shared", worker: { lease: DEADLINE_MS, holdsJobs: true }, onLine };
    const workers = Array.from({ length: PROCESSES }, () => new WorkerProcess(options));
    onTestFinished(async () => {
      for (const worker of workers) worker.signal("SIGKILL");
      await Promise.all(workers.map((worker) => worker.ended));
      await queue.close();
      await lease.release();
    });
    await Promise.all(workers.map((worker) => worker.ready));
    await queue.resume();
    // No job finishes until every process has one. Otherwise the others could drain the queue while one still loads.
    await everyProcess;
    for (const worker of workers) worker.signal("SIGUSR2");
    await all;
    for (const worker of workers) worker.signal("SIGTERM");
    for (const worker of workers) expect(await worker.ended).toEqual({ code: 0, signal: null });
    const ids = new Set(added.map((job) => job.id));
    for (const event of ["start", "settled"] as const) {
      const of = lines.filter((line) => line.event === event).map((line) => line.id);
      expect(of).toHaveLength(JOBS);
      expect(new Set(of)).toEqual(ids);
    }
    expect(lines.filter(({ event }) => event === "lost" || event === "failed")).toEqual([]);
    expect(shares.size).toBe(PROCESSES);
    expect(await queue.getJobCounts("completed", "failed")).toMatchObject({ completed: JOBS, failed: 0 });
    expect(await checkInvariants(lease.engine, "shared")).toEqual([]);
  });
});
