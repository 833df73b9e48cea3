/** The memory estimates and measurements of the sizing page, against real servers. */

import { expect, it } from "vitest";
import { type Context, type JobOptions, Queue, Worker } from "../../../src/index.ts";
import { RecordingLogger } from "../../../src/integrations/testing/test-ports.ts";
import { closing, ownServer } from "../../servers/integration/connection/everyday-use.ts";
import { condaServer } from "../../support/server/conda-server.ts";
import type { TestServer } from "../../support/server/start-server.ts";
import { until } from "../../support/until.ts";
import { readText } from "../tidy/repository.ts";

/** Just above a power of two, where the server's hash tables have the most unused room. */
const JOBS = 1100;

const PAGE = readText("docs/operate/sizing.md");

/** The cells of the page's row with this title. */
const rowOf = (title: string) => new RegExp(`^\\| ${title} \\| (.*) \\|$`, "m").exec(PAGE)![1]!.split(" | ");

/** The constant terms of a row of the page's formula. */
const allowance = (title: string, at = 0) => Number(rowOf(title)[0]!.match(/(?<=^|\+ )\d{2,}/g)![at]);

const rounded = (bytes: number) => 1.25 * bytes;
const suspension = allowance("A suspended workflow");

/** A value whose JSON has this size. */
const sized = (bytes: number) => "x".repeat(bytes - 2);

interface Example {
  readonly payloadBytes?: number;
  /** What the formula adds to the size of every job. */
  readonly extraBytes?: number;
  readonly opts?: (at: number) => JobOptions;
  /**
   * Runs the jobs until all are in the given set. Without a set, until all are deleted and only `extraBytes` remain.
   */
  readonly work?: { readonly handler: (context: Context) => unknown; readonly set?: string };
}

function suspendedAfter(steps: number): Example {
  const handler = async ({ step }: Context) => {
    await Promise.all(Array.from({ length: steps }, (_, at) => step.run(`step-${at}`, () => sized(100))));
    await step.sleep("pause", "1d");
  };
  const extraBytes = suspension + steps * (rounded(100) + allowance("A suspended workflow", 1));
  return { extraBytes, work: { handler, set: "schedule" } };
}

function outputOf(chunks: number, bytes: number): Example {
  const handler = ({ output }: Context) => Promise.all(Array.from({ length: chunks }, () => output(sized(bytes))));
  const extraBytes = allowance("Live output") + chunks * (rounded(bytes) + allowance("Live output", 1));
  return { extraBytes, opts: () => ({ removeOnComplete: true }), work: { handler } };
}

function fail(): never {
  throw Object.assign(new Error("no"), { stack: `Error: no${"\n    at send (file:///app/mail.js:10:1)".repeat(25)}` });
}

/** The payload sizes are just above a size class of the allocator. */
const EXAMPLES: Readonly<Record<string, Example>> = {
  Waiting: {},
  "Waiting, 1030-byte payload": { payloadBytes: 1030 },
  "Waiting, 8200-byte payload": { payloadBytes: 8200 },
  "Delayed, with a backoff and a priority": {
    extraBytes: allowance("A delay or other options"),
    opts: () => ({ delay: "1d", backoff: { type: "exponential", delay: "1s" }, priority: 3 }),
  },
  "Waiting, with a custom ID": { extraBytes: allowance("A custom `jobId`"), opts: (at) => ({ jobId: `order-${at}` }) },
  "Completed, 100-byte result": {
    extraBytes: rounded(100) + allowance("A kept completed job"),
    opts: () => ({ removeOnComplete: { age: "1d" } }),
    work: { handler: () => sized(100), set: "completed" },
  },
  "Dead after 3 failures, 1000-byte error": {
    extraBytes: rounded(1000) + allowance("A job that has failed") + 3 * allowance("A job that has failed", 1),
    opts: () => ({ backoff: 1 }),
    work: { handler: fail, set: "dead" },
  },
  "Suspended before its first step": suspendedAfter(0),
  "Suspended after 3 steps, 100-byte results": suspendedAfter(3),
  "Deleted, with one 1030-byte chunk of output": outputOf(1, 1030),
  "Deleted, with 100 chunks of 20 bytes": outputOf(100, 20),
  "Deleted, with the receipt of one `step.add`": {
    extraBytes: allowance("The receipt of a `step.add`"),
    opts: () => ({ removeOnComplete: true }),
    work: { handler: ({ step }) => step.add("mail", { queueName: "mail", name: "send", data: {} }) },
  },
};

/** Returns the bytes per job that deleting the example's jobs frees. */
async function measure(server: TestServer, { payloadBytes = 100, opts, work }: Example): Promise<number> {
  const options = { connection: server.url, logger: new RecordingLogger() };
  const queue = closing(new Queue("invoices", options));
  const data = sized(payloadBytes);
  await queue.addBulk(Array.from({ length: JOBS }, (_, at) => ({ name: "send", data, opts: opts?.(at) ?? {} })));
  if (work !== undefined) {
    const worker = closing(
      new Worker("invoices", (_, context) => work.handler(context), { ...options, concurrency: 100, attempts: 3 }),
    );
    const count = async () =>
      work.set === undefined
        ? (await queue.getOverview()).completedTotal
        : await server.command("ZCARD", `emq:{invoices}:${work.set}`);
    await until(async () => (await count()) === JOBS);
    await worker.close();
    await closing(new Queue("mail", options)).drain();
  }
  await queue.close();
  const client = await server.client();
  // One transaction, so that nothing else changes the server's memory in between.
  for (const line of ["MULTI", "INFO memory", "FLUSHALL SYNC", "INFO memory"]) await client.command(...line.split(" "));
  const [before, after] = String(await client.command("EXEC")).match(/(?<=used_memory:)\d+/g)!;
  client.close();
  return Math.round((Number(before) - Number(after)) / JOBS);
}

it.for([
  { name: "Valkey 8", listpackBytes: "64", column: 1 },
  { name: "Valkey 9", listpackBytes: "64", column: 2 },
  { name: "Valkey 8", listpackBytes: "2048", column: 3 },
  { name: "Valkey 9", listpackBytes: "2048", column: 4 },
] as const)("jobs on $name with listpack values of $listpackBytes", async ({ name, listpackBytes, column }) => {
  const program = name === "Valkey 9" ? await condaServer(name) : {};
  const server = await ownServer({ ...program, config: { "hash-max-listpack-value": listpackBytes } });
  for (const [title, example] of Object.entries(EXAMPLES)) {
    const listed = rowOf(title).map((cell) => Number(cell.replace(",", "")));
    const { payloadBytes = 100, extraBytes = 0 } = example;
    const isDeleted = example.work !== undefined && example.work.set === undefined;
    const estimate = Math.ceil((isDeleted ? 0 : rounded(payloadBytes) + allowance("Every job")) + extraBytes);
    const bytes = await measure(server, example);
    console.info(`measured: ${name}, ${listpackBytes} | ${title} | ${estimate} | ${bytes}`);
    expect.soft(listed[0], title).toBe(estimate);
    expect.soft(bytes, title).toBeLessThanOrEqual(Math.min(estimate, 1.15 * listed[column]!));
    // The test server may be a later Valkey 8, which needs less memory.
    expect.soft(bytes, title).toBeGreaterThan(0.55 * listed[column]!);
  }
});
