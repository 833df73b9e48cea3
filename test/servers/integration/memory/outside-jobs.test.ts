/**
 * What the doctor says about memory that is not in jobs.
 *
 * @module-tag slow
 */

import { expect, it } from "vitest";
import { type Handler, type JobOptions, Queue, Worker } from "../../../../src/index.ts";
import { until } from "../../../support/until.ts";
import { run, runJson } from "../../../unit/cli/run.ts";
import { PASSWORD, rulesWith } from "../connection/access-lines.ts";
import { closing, ownServer } from "../connection/everyday-use.ts";
import { recordingPorts } from "../valkey/setup-engine.ts";
import { fillTo, memoryField } from "./full-server.ts";

const TEXT = "x".repeat(100_000);
const JOB_ADVICE = /drain|echomq clean/;

async function setup() {
  const server = await ownServer({ tcp: true });
  for (const rule of rulesWith([], "answers")) await server.command(...rule);
  const options = { connection: server.url, logger: recordingPorts().logger };
  const queue = closing(new Queue("answers", options));
  const reader = server.url.replace("//", `//reader:${PASSWORD}@`);
  return {
    server,
    queue,
    reader,
    /** Runs this many jobs, which are deleted as they complete unless `opts` keeps them. */
    async work(this: void, count: number, handler: Handler, opts: (at: number) => JobOptions = () => ({})) {
      const job = (at: number) => ({ name: "ask", data: {}, opts: { removeOnComplete: true, ...opts(at) } });
      await queue.addBulk(Array.from({ length: count }, (_, at) => job(at)));
      const worker = closing(new Worker("answers", handler, { ...options, concurrency: 20 }));
      await until(async () => (await queue.getOverview()).completedTotal === count);
      await worker.close();
    },
    /** The doctor's text on a server that is beyond its limit. */
    async report(this: void, url = reader) {
      await fillTo(server, 1.2);
      const { code, out } = await run(["doctor", "answers", "--url", url]);
      expect(code).toBe(0);
      return out;
    },
  };
}

it("names the output of deleted jobs, and neither calls the queue clean nor advises deleting jobs", async () => {
  const { server, work, report, reader } = await setup();
  await work(50, (_, { output }) => output(TEXT));
  const out = await report();
  expect(out).toMatch(/about 5\.\d+ MB {2}answers: live output of deleted jobs\n.*keepOutput/s);
  expect(out).toContain("no damage, but the store is full");
  expect(out).not.toMatch(/drain|clean/);
  expect((await runJson(["doctor", "answers", "--url", reader])).json).toMatchObject({
    isClean: true,
    memory: { sizes: [], outsideJobs: { sizes: [{ queue: "answers", kind: "output" }], foreignKeys: 0 } },
  });
  expect(await server.command("ACL", "LOG")).toEqual([]);
});

it("counts the output of a kept job once, with its job", async () => {
  const { work, report } = await setup();
  await work(
    50,
    (_, { output }) => output(TEXT),
    () => ({ removeOnComplete: false }),
  );
  const out = await report();
  expect(out).toMatch(/about 5\.\d+ MB {2}answers: 50 completed jobs/);
  expect(out).not.toContain("output");
});

it("names kept results", async () => {
  const { work, report } = await setup();
  await work(
    50,
    () => TEXT,
    () => ({ keepResult: "1h" }),
  );
  expect(await report()).toMatch(/about 5\.\d+ MB {2}answers: kept results\n.*keepResult/s);
});

it("names the receipts of step.add in the queue that has them", async () => {
  const { server, work, report } = await setup();
  await work(100, async (_, { step }) => {
    for (let at = 0; at < 20; at++) await step.add(`mail-${at}`, { queueName: "mail", name: "send", data: {} });
  });
  await closing(new Queue("mail", { connection: server.url })).drain();
  const out = await report(server.url);
  expect(out).toMatch(/about +\d{3} kB {2}mail: receipts and message keys\n.*do not delete/s);
  expect(out).not.toMatch(JOB_ADVICE);
  expect(await report()).not.toContain("mail");
});

it("names deduplication IDs, streams and stored events", async () => {
  const { server, work, report } = await setup();
  await work(
    2000,
    () => {},
    (at) => ({ deduplication: { id: `order-${at}`, ttl: "1h" } }),
  );
  for (const name of ["audit", "events"])
    for (let at = 0; at < 10; at++) await server.command("XADD", `emq:{answers}:stream:${name}`, "*", "text", TEXT);
  await server.command("SET", "emq:{answers}:stream:audit:archived", "0-0");
  const out = await report(server.url);
  expect(out).toMatch(/about 1\.0\d MB {2}answers: streams\n.*maxLength/s);
  expect(out).toMatch(/about 1\.0\d MB {2}answers: stored events\n.*keepEvents/s);
  expect(out).toMatch(/about +\d{3} kB {2}answers: deduplication IDs\n/);
  // The reader may not read streams, and still gets the rest.
  expect(await report()).toContain("deduplication IDs");
});

it("says how much it has not measured, and counts the keys of other applications without reading them", async () => {
  const { server, work, report } = await setup();
  await work(1, () => {});
  for (const key of ["cache:1", "cache:2"]) await server.command("SETRANGE", key, "10000000", "x");
  const out = await report();
  const megabytes = Number(/about ([\d.]+) MB {2}not measured, including 2 keys of other applications/.exec(out)?.[1]);
  expect(megabytes).toBeCloseTo((await memoryField(server, "used_memory")) / 1e6, 0);
  expect(out).toContain("most of the memory was not measured");
  expect(out).not.toMatch(JOB_ADVICE);
  expect(await server.command("ACL", "LOG")).toEqual([]);
});

it("measures at most 1,000 keys however many queues have them, and none while there is room", async () => {
  const { server, work, report } = await setup();
  await work(1, () => {});
  await server.command("EVAL", "for i=1,3000 do redis.call('SET','emq:{q'..i%1500 ..'}:de:%rq:'..i,'x') end", "0");
  const reads = async () =>
    Number(/cmdstat_get:calls=(\d+)/.exec(String(await server.command("INFO", "commandstats")))?.[1] ?? 0);
  await fillTo(server, 0.5);
  await server.command("CONFIG", "RESETSTAT");
  expect((await run(["doctor", "answers", "--url", server.url])).out).not.toContain("receipts");
  const usual = await reads();
  expect((await report(server.url)).match(/: receipts and message keys$/gm)).toHaveLength(10);
  expect((await reads()) - 2 * usual).toBe(1000);
});

it("counts message keys with the receipts, and a short stream whole", async () => {
  const { server, work, report } = await setup();
  await work(1, () => {});
  await server.command("SET", "emq:{orders}:de:%mk:order-1", TEXT);
  await server.command("XADD", "emq:{answers}:stream:audit", "*", "text", TEXT);
  const out = await report(server.url);
  expect(out).toMatch(/about +100 kB {2}orders: receipts and message keys\n/);
  expect(out).toMatch(/about +100 kB {2}answers: streams\n/);
});

it("counts a parent's records of its children", async () => {
  const { server, queue, report } = await setup();
  const { id } = await queue.add("campaign", {});
  await server.command("HSET", `emq:{answers}:job:${id}:children`, "child", TEXT);
  expect(await report()).toMatch(/about +10\d kB {2}answers: one pending job/);
});
