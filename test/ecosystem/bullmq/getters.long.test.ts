/** What listing jobs returns and sends. `npm run bench -- bullmq-getters` measures its CPU time. */

import { createRedisBackend } from "bullmq";
import { expect, it, onTestFinished } from "vitest";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { useServer } from "../../support/server/use-server.ts";
import { Application, connectionTo, take } from "./application.ts";

const server = useServer({ tcp: true });
const sent = async () => String(await server().command("INFO", "commandstats"));

it("lists the same IDs as BullMQ without a command per job, and reads more jobs than maxPending", async () => {
  const factories = [createRedisBackend, createBackend({ connection: { url: server().url, maxPending: 1000 } })];
  const apps = factories.map(
    (factory, at) => new Application(factory, { connection: connectionTo(server()), prefix: `p${at}` }),
  );
  onTestFinished(async () => void (await Promise.all(apps.map((app) => app.close()))));
  const jobs = Array.from({ length: 1500 }, (_, at) => ({ name: "job", data: {}, opts: { priority: at % 2 } }));
  for (const { queue } of apps) await queue.addBulk(jobs);
  async function compare(start: number, end: number, asc: boolean) {
    const [theirs, ours] = await Promise.all(
      apps.map(({ queue }) => queue.getRanges(["waiting", "prioritized"], start, end, asc)),
    );
    expect(ours).toEqual(theirs);
  }

  await server().command("CONFIG", "RESETSTAT");
  for (const asc of [true, false]) await compare(10, 29, asc);
  await compare(-5, -2, false);
  await compare(0, -1, true);
  await compare(0, 9, true);
  expect(await sent()).not.toContain("cmdstat_hmget");

  for (const { queue } of apps) await Promise.all([queue.remove("3"), queue.add("job", {}, { jobId: "new" })]);
  await server().command("CONFIG", "RESETSTAT");
  await compare(0, -1, false);
  expect(await sent()).toContain("cmdstat_hmget:calls=1,");
  expect(await sent()).not.toContain("cmdstat_sort");
  expect(await apps[1]?.queue.getJobs()).toHaveLength(1500);
});

it("reads the job that has an ID now, after another process has replaced it", async () => {
  const open = () => new Application(createBackend(), { connection: connectionTo(server()), prefix: "reused" });
  const [ours, other] = [open(), open()];
  onTestFinished(async () => void (await Promise.all([ours.close(), other.close()])));
  await (await ours.queue.add("first", {}, { jobId: "a" })).log("first");
  await other.queue.remove("a");
  expect(await ours.queue.getJob("a")).toBeUndefined();
  await (await other.queue.add("second", {}, { jobId: "a" })).log("second");
  const read = await Promise.all([ours.queue.getJob("a"), ours.queue.getJobLogs("a")]);
  expect(read).toMatchObject([{ name: "second" }, { logs: ["second"] }]);
});

it.each([
  { size: 30, engine: "valkey" },
  { size: 300, engine: "valkey" },
  { size: 300, engine: "memory" },
])("skips none of $size unprocessed children while others come and go, on $engine", async ({ size, engine }) => {
  const backend = createBackend({ connection: engine === "memory" ? "memory:bullmq-pages" : server().url });
  const app = new Application(backend, { connection: connectionTo(server()), prefix: `pages${size}` });
  onTestFinished(() => app.close());
  const ids = Array.from({ length: size }, (_, at) => `c${at}`);
  const children = ids.map((jobId) => ({ name: "child", queueName: "main", opts: { jobId } }));
  const { job } = await app.flows.add({ name: "parent", queueName: "main", children });
  const parent = { id: job.id!, queue: job.queueQualifiedName };
  const remove = (from: number, to: number) => Promise.all(ids.slice(from, to).map((id) => app.queue.remove(id)));
  const changes = [
    () => remove(0, 3),
    () => app.queue.add("child", {}, { jobId: "late", parent }),
    () => remove(3, 22),
  ];
  const seen: string[] = [];
  let cursor = 0;
  do {
    const page = await job.getDependencies({ unprocessed: { cursor, count: 5 } });
    seen.push(...page.unprocessed!.map((key) => key.split(":")[2]!));
    cursor = page.nextUnprocessedCursor!;
    await changes.shift()?.();
  } while (cursor !== 0);
  expect(seen).toEqual([...ids.slice(0, 15), ...ids.slice(22), "late"]);
});

it.each([5, 201])("pages through the failed ones of %i children", async (length) => {
  const app = new Application(createBackend(), { connection: connectionTo(server()), prefix: `failed${length}` });
  onTestFinished(() => app.close());
  const children = Array.from({ length }, (_, at) => ({
    name: "child",
    queueName: "main",
    opts: { jobId: `c${at}`, failParentOnFailure: true },
  }));
  const { job } = await app.flows.add({ name: "parent", queueName: "parents", children });
  const worker = app.worker();
  for (let n = 0; n < 3; n++) await (await take(worker)).moveToFailed(new Error("failed"), "token", false);
  const pages = () => Promise.all([0, 2].map((cursor) => job.getDependencies({ failed: { cursor, count: 2 } })));
  const keyOf = (at: number) => `failed${length}:main:c${at}`;
  await expect.poll(pages, { timeout: 30_000 }).toEqual([
    { failed: [0, 1].map(keyOf), nextFailedCursor: 2 },
    { failed: [keyOf(2)], nextFailedCursor: 0 },
  ]);
});
