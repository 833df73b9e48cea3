/** Reading the children of a wide flow. */

import type { Job } from "bullmq";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { useServer } from "../../support/server/use-server.ts";
import { withReason } from "../../support/skip-reason.ts";
import { Application, connectionTo, emitted } from "./application.ts";

const server = useServer({ tcp: true });

/** More than the backend lists at once. */
const HALF = 510;
const RESULT = "r".repeat(1000);

describe.each(["memory", "valkey"])("on %s", (engine) => {
  let app: Application;
  let parent: Job;
  const keysOf = (queue: string) => Array.from({ length: HALF }, (_, at) => `wide:${queue}:${queue}${at}`).sort();

  beforeAll(async () => {
    const connection = engine === "memory" ? "memory:bullmq-wide" : server().url;
    app = new Application(createBackend({ connection }), { prefix: "wide", connection: connectionTo(server()) });
    const children = ["done", "open"].flatMap((queueName) =>
      Array.from({ length: HALF }, (_, at) => ({ name: "leaf", queueName, opts: { jobId: `${queueName}${at}` } })),
    );
    parent = (await app.flows.add({ name: "root", queueName: "main", children })).job;
    const worker = app.worker(async () => RESULT, { concurrency: 100 }, "done");
    await emitted(worker, "completed", HALF);
    await worker.close();
  });
  afterAll(() => app.close());

  it("pages through each child once", async () => {
    const seen = { processed: [] as string[], unprocessed: [] as string[] };
    let cursor = 0;
    do {
      const page = await parent.getDependencies({ processed: { cursor, count: 100 } });
      expect(Object.values(page.processed!).every((value) => value === RESULT)).toBe(true);
      seen.processed.push(...Object.keys(page.processed!));
      cursor = page.nextProcessedCursor!;
    } while (cursor !== 0);
    do {
      const page = await parent.getDependencies({ unprocessed: { cursor, count: 100 } });
      seen.unprocessed.push(...page.unprocessed!);
      cursor = page.nextUnprocessedCursor!;
    } while (cursor !== 0);
    expect([seen.processed.sort(), seen.unprocessed.sort()]).toEqual([keysOf("done"), keysOf("open")]);
  });

  it("pages through results that fit a compact hash, while more children finish", async () => {
    const children = Array.from({ length: 60 }, (_, at) => ({ name: "leaf", queueName: at % 6 ? "few" : "late" }));
    const { job } = await app.flows.add({ name: "root", queueName: "main", children });
    const finish = (queue: string, count: number) =>
      emitted(
        app.worker(async () => "ok", { concurrency: 50 }, queue),
        "completed",
        count,
      );
    await finish("few", 50);
    const early = Object.keys(await job.getChildrenValues());
    const pages: string[][] = [];
    let cursor = 0;
    do {
      const page = await job.getDependencies({ processed: { cursor, count: 20 } });
      expect(new Set(Object.values(page.processed!))).toEqual(new Set(["ok"]));
      if (pages.push(Object.keys(page.processed!)) === 1) await finish("late", 10);
      cursor = page.nextProcessedCursor!;
    } while (cursor !== 0);
    expect(pages.map((page) => page.length)).toEqual([20, 20, 20]);
    expect(pages.flat()).toEqual(expect.arrayContaining(early));
  });

  it("returns ranges that do not overlap", async () => {
    const ranges = [0, 200, 400].map((start) => app.queue.getDependencies(parent.id!, "processed", start, start + 199));
    const ids = (await Promise.all(ranges)).flatMap(({ items }) => items.map(({ id }) => id));
    expect(ids.sort()).toEqual(keysOf("done"));
  });

  it.skipIf(engine !== "valkey" && "needs command statistics")(
    withReason("reads only the results that it returns", engine !== "valkey" && "needs command statistics"),
    async () => {
      await server().command("CONFIG", "RESETSTAT");
      expect(await parent.getDependenciesCount()).toMatchObject({ processed: HALF, unprocessed: HALF });
      await parent.getDependencies({ processed: { count: 20 } });
      await app.flows.getFlow({ id: parent.id!, queueName: "main", prefix: "wide", maxChildren: 10 });
      const stats = String(await server().command("INFO", "stats"));
      expect(Number(/total_net_output_bytes:(\d+)/.exec(stats)?.[1])).toBeLessThan((HALF * RESULT.length) / 4);
    },
  );

  it("reads a late range without the children before it", async () => {
    await server().command("CONFIG", "RESETSTAT");
    const done = await app.queue.getDependencies(parent.id!, "processed", 500, 501);
    const open = await app.queue.getDependencies(parent.id!, "pending", 508, -1);
    expect([...done.items, ...open.items].map(({ id }) => id)).toEqual(
      ["done:done500", "done:done501", "open:open508", "open:open509"].map((key) => `wide:${key}`),
    );
    expect(String(await server().command("INFO", "commandstats"))).not.toMatch(/cmdstat_h(?:keys|scan)/);
  });

  it("lists the last unprocessed children without reading every ID", { tags: "slow" }, async () => {
    let release = () => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    const isHeld = (job: Job) => job.id === "open1" || job.id === "open7";
    const worker = app.worker(async (job: Job) => void (isHeld(job) && (await released)), { concurrency: 100 }, "open");
    onTestFinished(() => release());
    await emitted(worker, "completed", HALF - 2);
    await server().command("CONFIG", "RESETSTAT");
    const { unprocessed } = await parent.getDependencies({ unprocessed: { count: 100 } });
    expect(unprocessed).toEqual(["wide:open:open1", "wide:open:open7"]);
    expect(String(await server().command("INFO", "commandstats"))).not.toMatch(/cmdstat_h(?:keys|scan)/);
  });
});
