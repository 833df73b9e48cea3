/** Search, bulk actions, history and statistics through the public API, on both engines. */

import { randomUUID } from "node:crypto";
import { describe, expect, it, onTestFinished } from "vitest";
import { type JobFilter, listQueues, Queue, type SearchOptions, Worker } from "../../../../src/index.ts";
import { useServer } from "../../../support/server/use-server.ts";

const server = useServer();

describe.each(["embedded", "Valkey"])("on %s", (engine) => {
  function setup() {
    const connection = engine === "embedded" ? "memory:" : server().url;
    const queue = new Queue(randomUUID(), { connection });
    onTestFinished(() => queue.close());
    const find = async (filter: JobFilter, options: SearchOptions = {}) => {
      const ids: string[] = [];
      let cursor: string | undefined;
      do {
        const page = await queue.searchJobs(filter, { ...options, cursor });
        expect(page.scanned).toBeLessThanOrEqual(options.budget ?? 2000);
        expect(page.jobs.length).toBeLessThanOrEqual(options.limit ?? 100);
        ids.push(...page.jobs.map(({ id }) => id));
        cursor = page.cursor;
      } while (cursor !== undefined);
      return ids;
    };
    const failed = async (name: string, error: string, maxAttempts = 1) => {
      const { id } = await queue.add(name, {});
      await queue.jobs.claim(queue.name, 30_000);
      await queue.jobs.retry(queue.name, id, 1, { delayMs: 3_600_000, maxAttempts, error });
      return id;
    };
    return { queue, connection, find, failed };
  }

  it("lists every job of every lane once, whatever the page size and budget", { tags: "slow" }, async () => {
    const { queue, find } = setup();
    const lanes = [{}, { lane: "a:b" }, { lane: "zürich %" }, { lane: "c" }, { delay: 3_600_000 }];
    const jobs = await queue.addBulk(
      Array.from({ length: 25 }, (_, n) => ({ name: "job", data: n, opts: lanes[n % 5] })),
    );
    await queue.lane("c").pause();
    for (const options of [{}, { limit: 2 }, { budget: 1 }, { limit: 3, budget: 5, from: "last" }] as const) {
      expect((await find({}, options)).sort()).toEqual(jobs.map(({ id }) => id).sort());
    }
    expect(await queue.getOverview()).toMatchObject({ counts: { pending: 20, scheduled: 5 } });
  });

  it("filters by ID, name, lane, error, payload, time and retrying", async () => {
    const { queue, find, failed } = setup();
    const dead = await failed("sms", "Error: Timeout\n    at send");
    const retrying = await failed("mail", "refused", 2);
    const { id, createdAt } = await queue.add("mail", { to: "Zoë" }, { lane: "eu", jobId: "order-1", delay: "2h" });
    for (const filter of [
      { id },
      { id: "order-1" },
      { lane: "eu" },
      { payload: "ZOË" },
      { name: "mail", retrying: false },
    ]) {
      expect(await find(filter)).toEqual([id]);
    }
    expect(await find({ error: "AT SEND" })).toEqual([dead]);
    expect(await find({ retrying: true })).toEqual([retrying]);
    expect(await find({ id, since: createdAt, until: createdAt })).toEqual([id]);
    for (const filter of [{ since: Number(createdAt) + 1 }, { until: 1 }, { state: "dead" }] as const) {
      expect(await find({ id, ...filter })).toEqual([]);
    }
    const [summary] = (await queue.searchJobs({ id })).jobs;
    expect(summary?.dueAt).toBeGreaterThan(Number(createdAt) + 7_000_000);
    expect(JSON.stringify(summary)).not.toContain("Zoë");
  });

  it("changes only matching jobs, up to the limit", async () => {
    const { queue, find, failed } = setup();
    const [first, second, other] = [await failed("a", "reset"), await failed("a", "reset"), await failed("b", "bug")];
    const retrying = await failed("c", "reset", 2);
    const delayed = await queue.add("c", {}, { delay: "1h" });
    expect(await queue.retryJobs({ error: "reset" }, { dryRun: true })).toBe(2);
    expect(await queue.retryJobs({ error: "reset" }, { limit: 1 })).toBe(1);
    expect(await queue.promoteJobs({ retrying: true })).toBe(1);
    expect(await find({ state: "pending" })).toEqual([first, retrying]);
    expect(await find({ state: "dead" })).toEqual([second, other]);
    await queue.add("a", {}, { lane: "eu" });
    expect(await queue.removeJobs({ state: ["pending", "dead"], name: "a" })).toBe(3);
    expect(await find({})).toEqual([retrying, delayed.id, other]);
  });

  it("rejects invalid filters, cursors and periods", async () => {
    const { queue } = setup();
    for (const call of [
      () => queue.removeJobs({}),
      () => queue.promoteJobs(undefined as never),
      () => queue.removeJobs({ state: "active" }),
      () => queue.retryJobs({ state: "pending" }),
      () => queue.searchJobs({ since: new Date("never") }),
      () => queue.removeJobs({ since: 1_800_000_000 }),
      () => queue.searchJobs({}, { cursor: "pending{%}" }),
      () => queue.getStats({ last: "9d" }),
    ]) {
      await expect(call()).rejects.toMatchObject({ code: "invalid_option" });
    }
    await expect(queue.retryJobs({ nmae: "a" } as JobFilter)).rejects.toMatchObject({ code: "unknown_option" });
  });

  it("records history, logs and statistics by default", async () => {
    const { queue, connection } = setup();
    const worker = new Worker(
      queue.name,
      async (job) => {
        await job.log("sending");
        throw Object.assign(new TypeError("nö"), { code: "E_SEND" });
      },
      { connection },
    );
    onTestFinished(() => worker.close());
    await expect.poll(() => listQueues({ connection, scan: "never" }), { timeout: 60_000 }).toContain(queue.name);
    const job = await queue.add("mäil", {}, { attempts: 1 });
    await expect(job.result()).rejects.toMatchObject({ code: "job_failed" });
    await worker.close();
    expect((await queue.getJob(job.id))?.history).toMatchObject([
      { attempt: 1, worker: worker.id, error: { name: "TypeError", message: "nö", code: "E_SEND" } },
    ]);
    expect(await queue.getLogEntries(job.id)).toEqual([{ line: "sending", at: expect.any(Number), attempt: 1 }]);
    expect((await queue.getStats()).names).toMatchObject([{ name: "mäil", failed: 1, dead: 1, run: { count: 1 } }]);
    expect((await queue.doctor()).findings).toEqual([]);
  });
});
