/**
 * Operators beside workers on a real server: pauses, large queues in slices, and a queue that is deleted.
 */

import { describe, expect, it, onTestFinished } from "vitest";
import { Queue, Worker } from "../../../../src/index.ts";
import { bytes } from "../../../../src/integrations/codec/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { until } from "../../../support/until.ts";

const server = useServer();

/** A queue of a name that no other test uses, with its keys. */
function setup(name: string) {
  const connection = server().url;
  const queue = new Queue(name, { connection });
  onTestFinished(() => queue.close());
  const worker = (handler: (data: unknown) => unknown, options: object = {}) => {
    const made = new Worker(name, async (job) => await handler(job.data), {
      connection,
      heartbeatInterval: 50,
      logger: new RecordingLogger(),
      ...options,
    });
    onTestFinished(() => made.close());
    return made;
  };
  const keys = async () => {
    const found = (await server().command("KEYS", "emq:{*")) as string[];
    return found.filter((key) => key.startsWith(`emq:{${name}}:`)).sort();
  };
  return { queue, worker, keys };
}

/** Adds many jobs without holding them all in one call. */
async function addMany(queue: Queue, count: number, laneOf?: (at: number) => string): Promise<void> {
  const part = 5000;
  for (let from = 0; from < count; from += part) {
    const items = Array.from({ length: Math.min(part, count - from) }, (_, at) => ({
      name: "job",
      data: from + at,
      ...(laneOf === undefined ? {} : { opts: { lane: laneOf(from + at) } }),
    }));
    await queue.addBulk(items);
  }
}

describe("a pause", () => {
  it("lets no job added after it start until the queue is resumed", { tags: "slow" }, async () => {
    const { queue, worker } = setup("pb-160");
    const started: unknown[] = [];
    const workers = [1, 2, 3].map(() => worker((data) => started.push(data), { concurrency: 5 }));
    await Promise.all(workers.map((each) => each.waitUntilReady()));
    await queue.add("before", -1);
    await until(() => started.length === 1);
    await queue.pause();
    await addMany(queue, 10);
    // Every worker has since completed several polls.
    const from = Date.now();
    await until(() => workers.every((each) => (each.health().lastReplyAt ?? 0) > from + 200));
    expect(started).toEqual([-1]);
    expect(await queue.getJobCounts("pending", "active")).toEqual({ pending: 10, active: 0 });
    await queue.resume();
    await until(() => started.length === 11);
  });

  it("does not block the event loop when toggled ten times a second", async () => {
    const { queue, worker } = setup("pb-161");
    const one = worker(() => undefined, { concurrency: 5, heartbeatInterval: 30_000 });
    await one.waitUntilReady();
    let longestMs = 0;
    const over = new AbortController();
    const watch = (async () => {
      while (!over.signal.aborted) {
        const from = performance.now();
        await new Promise<void>((resolve) => setTimeout(resolve, 0));
        longestMs = Math.max(longestMs, performance.now() - from);
      }
    })();
    for (let time = 0; time < 10; time++) {
      await queue.pause();
      await one.pause();
      one.resume();
      await queue.resume();
    }
    over.abort();
    await watch;
    // An idle machine needs less than 20 ms. A blocked call would wait a whole heartbeat, so a third of one
    // distinguishes them even on a busy machine.
    expect(longestMs).toBeLessThan(10_000);
  });
});

describe("a large queue", () => {
  it("is listed by page, and listing it whole is rejected with advice", { tags: "slow" }, async () => {
    const { queue } = setup("pb-169");
    const count = 20_000;
    await addMany(queue, count);
    await expect(queue.getJobs("pending", 0, -1)).rejects.toMatchObject({ code: "invalid_option" });
    await expect(queue.listIds("pending", { limit: 1001 })).rejects.toMatchObject({ code: "invalid_option" });
    const seen = new Set<string>();
    let cursor: string | undefined;
    let pages = 0;
    do {
      const page = await queue.listIds("pending", { limit: 1000, ...(cursor === undefined ? {} : { cursor }) });
      expect(page.ids.length).toBeLessThanOrEqual(1000);
      for (const id of page.ids) seen.add(id);
      cursor = page.cursor;
      pages++;
    } while (cursor !== undefined);
    expect([seen.size, pages]).toEqual([count, count / 1000 + 1]);
  });

  it("is obliterated while workers run, and no key remains after they close", { tags: "slow" }, async () => {
    const { queue, worker, keys } = setup("pb-173");
    const neighbour = setup("pb-17?");
    await neighbour.queue.add("stays", 1);
    await addMany(queue, 2000);
    await addMany(queue, 2000, (at) => `lane-${at % 100}`);
    for (let at = 0; at < 100; at++) await queue.add("later", at, { delay: "1h" });
    let running = 0;
    const hold: (() => void)[] = [];
    const workers = [1, 2].map(() =>
      worker(
        async () => {
          running++;
          await new Promise<void>((resolve) => hold.push(resolve));
        },
        { concurrency: 10 },
      ),
    );
    await until(() => running >= 20);
    await queue.obliterate({ force: true });
    expect((await keys()).filter((key) => !/:(?:workers|wake)$/.test(key))).toEqual([]);
    for (const end of hold) end();
    await Promise.all(workers.map((each) => each.close()));
    expect(await keys()).toEqual([]);
    // A neighbour whose name is a pattern that fits has lost nothing.
    expect(await neighbour.queue.getJobCounts("pending")).toEqual({ pending: 1 });
    await neighbour.queue.obliterate({ force: true });
    expect(await neighbour.keys()).toEqual([]);
  });
});

describe("a large payload", () => {
  it("is stored as raw bytes, without encoding overhead", async () => {
    const connection = server().url;
    const queue = new Queue<{ file: Uint8Array }>("pb-175", { connection, codec: bytes });
    onTestFinished(() => queue.close());
    const size = 1_100_000;
    const job = await queue.add("file", new Uint8Array(size).fill(7));
    const key = `emq:{pb-175}:job:${job.id}`;
    expect(await server().command("HSTRLEN", key, "payload")).toBeLessThanOrEqual(1_150_000);
    const read = (await queue.getJob(job.id))?.data;
    expect([read?.length, read?.every((byte) => byte === 7)]).toEqual([size, true]);
  });

  it("above the limit is rejected with a code before it is sent", async () => {
    const { queue } = setup("pb-175-limit");
    await queue.waitUntilReady();
    const calls = async () =>
      String(await server().command("INFO", "commandstats"))
        .split("\n")
        .filter((line) => /cmdstat_(?:evalsha|eval|set|hset|zadd|sadd)/.test(line));
    const before = await calls();
    const data = { text: "x".repeat(10 * 2 ** 20) };
    await expect(queue.add("big", data, { sizeLimit: 2 ** 20 })).rejects.toMatchObject({ code: "payload_too_large" });
    expect(await calls()).toEqual(before);
    expect(await queue.getJobCounts("pending")).toEqual({ pending: 0 });
  });
});
