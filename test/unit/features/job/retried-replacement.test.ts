/** An add that can replace a waiting job runs under one ID, however often it is resent. */

import { describe, expect, it, onTestFinished } from "vitest";
import { FlowProducer, type JobOptions, Queue, Worker } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

function open({ retryOnDisconnect = true, runMs = 0 } = {}) {
  const world = createTestWorld();
  const { connection, clock } = world;
  const queue = new Queue<string>("q", { connection, retryOnDisconnect });
  const flows = new FlowProducer({ connection, retryOnDisconnect });
  const runs: string[] = [];
  const worker = new Worker<string>(
    "q",
    async ({ id, data }) => {
      runs.push(`${String(data)} as ${id}`);
      if (runMs > 0) await new Promise<void>((resolve) => connection.ports.clock.after(runMs, resolve));
    },
    { connection },
  );
  onTestFinished(async () => {
    await Promise.all([worker.close(), queue.close(), flows.close()]);
    await world.close();
  });
  const receipts = () => connection.command(["KEYS", "emq:{q}:de:%rq:*"]);
  return { queue, flows, runs, clock, receipts, loseReply: () => world.faults.dropNextReply({ command: "ADMIT" }) };
}

const debounced = { debounce: { id: "document", wait: 10 } };

describe.each<[string, JobOptions]>([
  ["debounce", debounced],
  ["replace", { delay: 10, deduplication: { id: "document", replace: true } }],
  ["replace with keepLastIfActive", { delay: 10, deduplication: { id: "d", replace: true, keepLastIfActive: true } }],
])("%s", (_, opts) => {
  it.each(["add", "addBulk", "flow"])("a resent %s keeps the ID of the job that it replaced", async (how) => {
    const { queue, flows, runs, clock, loseReply } = open();
    const first = await queue.add("index", "old", opts);
    loseReply();
    const job = { name: "index", data: "new", opts };
    const added =
      how === "flow"
        ? flows.add({ ...job, queueName: "q" }).then((flow) => flow.job)
        : how === "add"
          ? queue.add(job.name, job.data, opts)
          : queue.addBulk([job]).then(([only]) => only);
    await clock.advance("1s");
    expect(await added).toMatchObject({ id: first.id, outcome: "replaced" });
    expect(runs).toEqual([`new as ${first.id}`]);
  });
});

it("a resent add keeps the ID of the successor that it replaced", async () => {
  const { queue, runs, clock, loseReply } = open({ runMs: 10 });
  const opts = { deduplication: { id: "document", keepLastIfActive: true } };
  const first = await queue.add("index", "first", opts);
  await clock.advance(1);
  const second = await queue.add("index", "second", opts);
  loseReply();
  const added = queue.add("index", "third", opts);
  await clock.advance("1s");
  expect((await added).id).toBe(second.id);
  expect(runs).toEqual([`first as ${first.id}`, `third as ${second.id}`]);
});

it("a resent add whose own job has finished does not replace a newer job", async () => {
  const { queue, runs, clock, loseReply } = open();
  loseReply();
  const added = queue.add("index", "old", debounced);
  await clock.advance(20);
  const newer = await queue.add("index", "new", { debounce: { id: "document", wait: 500 } });
  await clock.advance("1s");
  expect((await added).outcome).toBe("added");
  expect(runs).toEqual([`old as ${(await added).id}`, `new as ${newer.id}`]);
});

it("a new add that reuses an ID is not taken for a resend", async () => {
  const { queue, runs, clock } = open();
  const { id } = await queue.add("index", "old", debounced);
  await clock.advance("1s");
  await queue.add("index", "new", { ...debounced, id });
  await clock.advance("1s");
  expect(runs).toEqual([`old as ${id}`, `new as ${id}`]);
});

it("only retried adds that can replace a job leave a receipt, and it expires", async () => {
  const { queue, clock, receipts } = open();
  await queue.add("index", "plain");
  await queue.add("index", "kept", { deduplication: { id: "other" } });
  await queue.add("index", "not retried", { ...debounced, retryOnDisconnect: false });
  expect(await receipts()).toEqual([]);
  await queue.add("index", "retried", debounced);
  expect(await receipts()).toHaveLength(1);
  await clock.advance("91s");
  expect(await receipts()).toEqual([]);
});
