/** A queue with history on a real database. Its worker does not archive, so a test decides when snapshots move. */

import { onTestFinished } from "vitest";
import {
  Archiver,
  defineQueue,
  type HistoryDeclaration,
  type JobOptions,
  Queue,
  UnrecoverableError,
  Worker,
} from "../../../src/index.ts";
import { openHistory } from "../../../src/runtime/history/open-history.ts";
import { nodePorts } from "../../../src/runtime/platform/node-ports.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { SILENT } from "../silent-logger.ts";
import { until } from "../until.ts";
import type { TestDatabase } from "./databases.ts";

/** A store that passes for a lasting one, and whose clock a test can set ahead or back. */
export function lastingStore() {
  const ports = nodePorts();
  const time = { offsetMs: 0 };
  const clock = { now: () => Date.now() + time.offsetMs, after: ports.clock.after.bind(ports.clock) };
  const engine = new EmbeddedEngine({ ports: { ...ports, clock, logger: SILENT, processName: "host:1:boot" } });
  return Object.assign(Object.defineProperty(engine, "isInMemory", { value: false }), { time });
}

/** Closes a client when the test ends. */
export function closed<Client extends { close(): Promise<void> }>(client: Client): Client {
  onTestFinished(() => client.close());
  return client;
}

export function billing(history: Partial<HistoryDeclaration> = {}, more = {}) {
  const jobs = { run: {}, bad: {} };
  return defineQueue("billing", { jobs, workflows: { order: {} }, history: { age: "forever", ...history }, ...more });
}

/** `run` returns its data, `bad` dies, and `order` has a step of each common kind. */
export function handlersOf(definition: ReturnType<typeof billing>) {
  return definition.handlers({
    run: (job) => job.data,
    bad: () => Promise.reject(new UnrecoverableError("SECRET: card declined")),
    async order(job, { step }) {
      await step.run("charge", () => job.log("SECRET log").then(() => ({ receipt: job.data })), { undo() {} });
      await step.sleep("pause", 1);
      await step.run("ship é", () => Promise.reject(new UnrecoverableError("SECRET: no carrier")));
    },
  });
}

export async function archiveWorld(database: TestDatabase, { definition = billing(), store = lastingStore() } = {}) {
  const options = { connection: store, history: database.history };
  const retention = { removeOnComplete: true, removeOnFail: true };
  const worker = closed(
    new Worker(definition, handlersOf(definition), { ...options, ...retention, history: false, concurrency: 50 }),
  );
  await worker.waitUntilReady();
  const queue = closed(new Queue(definition, options));
  const { tables } = closed(openHistory(database.history, { engine: store })!);
  const finished = () => until(async () => (await queue.count()) + (await queue.getJobCounts()).active === 0);
  return {
    definition,
    store,
    options,
    worker,
    queue,
    tables,
    finished,
    /** Runs a job to its ending, and returns its ID. */
    async end(name: "run" | "bad" | "order", data: unknown = {}, opts: JobOptions = {}) {
      const { id } = await queue.add(name, data, opts);
      await finished();
      return id;
    },
    async endMany(count: number, optsOf: (n: number) => JobOptions = () => ({})) {
      const jobs = await queue.addBulk(
        Array.from({ length: count }, (_, n) => ({ name: "run", data: n, opts: optsOf(n) })),
      );
      await finished();
      return jobs.map(({ id }) => id);
    },
    /** Saves what waits, with an archiver that declares nothing. */
    async archive(history = database.history) {
      await using archiver = new Archiver("billing", { ...options, history });
      await archiver.flush();
    },
    async count(where = "ending <> 'erased'") {
      const [row] = await database.query(`SELECT count(*) AS n FROM echomq_history WHERE ${where}`);
      return Number(row?.["n"]);
    },
    async problems() {
      return (await queue.getProblems()).filter(({ code }) => code.startsWith("history_"));
    },
  };
}
