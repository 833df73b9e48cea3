/** Carries out the rollback to BullMQ with the code and commands of docs/start/from-bullmq.md. */

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { createRedisBackend, type Job } from "bullmq";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { createBackend } from "../../src/integrations/bullmq/index.ts";
import { Application, connectionTo, take } from "../bullmq/application.ts";
import { blocksOf } from "../docs/page.ts";
import { useServer } from "../server/use-server.ts";
import { until } from "../support/until.ts";
import { readText, root } from "../tidy/repository.ts";

const PAGE = "docs/start/from-bullmq.md";
const QUEUES = ["invoices", "lines"];
const HOUR = 3_600_000;
const server = useServer({ tcp: true });

beforeEach(() => server().command("FLUSHALL"));

const node = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd: root, timeout: 120_000 });
const cli = (...args: string[]) => node("dist/cli/main.js", ...args, "--url", server().url);
const migrate = () => cli("migrate", "bullmq", "--from", server().url);

/** Runs the page's code block that contains `part` against the test server. */
function runBlock(part: string) {
  const { code } = blocksOf(PAGE).find((block) => block.code.includes(part))!;
  const address = '{ host: "localhost", port: 6379 }';
  expect(code).toContain(address);
  return node("--input-type=module", "-e", code.replace(address, JSON.stringify(connectionTo(server()))));
}

function open(backend: "redis" | "echomq") {
  const app = new Application(backend === "redis" ? createRedisBackend : createBackend(), {
    connection: connectionTo(server()),
  });
  onTestFinished(() => app.close());
  const [invoices, lines] = [app.otherQueue("invoices"), app.otherQueue("lines")];
  const workers = QUEUES.map((name) => app.worker(null, {}, name));
  /** Completes up to `most` ready jobs. Returns their names, and for a parent its children's results. */
  async function work(most = Number.POSITIVE_INFINITY): Promise<string[]> {
    const ran: string[] = [];
    while (ran.length < most) {
      const job = ((await take(workers[1]!)) ?? (await take(workers[0]!))) as Job | undefined;
      if (job === undefined) break;
      const results = Object.values<string>(await job.getChildrenValues()).sort();
      ran.push(results.length === 0 ? job.name : `${job.name}(${results.join()})`);
      await job.moveToCompleted(job.name, "token", false);
    }
    return ran;
  }
  return { app, invoices, lines, work };
}

/** Three levels that alternate between the queues. */
function addFlow({ app }: ReturnType<typeof open>, name: string) {
  const leaves = [1, 2].map((number) => ({ name: `${name}${number}`, queueName: "invoices" }));
  const middle = { name: `${name}-page`, queueName: "lines", children: leaves };
  return app.flows.add({ name, queueName: "invoices", children: [middle] });
}

it("runs every job once, and keeps pauses, limits, schedulers and unique IDs", async () => {
  const before = open("redis");
  for (const name of ["a", "b"]) await addFlow(before, name);
  await before.lines.add("late", {}, { delay: HOUR });
  await before.invoices.setGlobalConcurrency(3);
  await before.invoices.setGlobalRateLimit(500, 1000);
  const template = { name: "tick", data: { n: 1 }, opts: { attempts: 2 } };
  await before.invoices.upsertJobScheduler("daily", { every: 24 * HOUR, startDate: Date.now() + HOUR }, template);
  await before.invoices.upsertJobScheduler("yearly", { pattern: "0 0 1 7 *", tz: "Asia/Tokyo", limit: 3 }, template);
  const summary = async ({ invoices }: typeof before) =>
    (await invoices.getJobSchedulers()).map(({ offset: _offset, startDate: _startDate, ...rest }) => rest);
  const schedulers = await summary(before);
  await migrate();

  // One flow finishes on EchoMQ, and the other has begun.
  const moved = open("echomq");
  const ran = await moved.work(5);
  const { id: lastId } = await moved.lines.add("held", {});
  await moved.lines.pause();

  await runBlock("obliterate(");
  expect(await server().command("KEYS", "bull:*:*:*")).toEqual([]);
  await runBlock("isPaused()");
  const [, read, write] = /`(HGET emq:\S+ \w+)`.*?`(SET bull:\S+) /s.exec(readText(PAGE))!;
  for (const name of QUEUES) {
    const highest = Number(await server().command(...read!.replace("mail", name).split(" ")));
    await server().command(...write!.replace("mail", name).split(" "), String(highest + 1_000_000));
  }

  const back = open("redis");
  expect([await back.invoices.isPaused(), await back.lines.isPaused()]).toEqual([false, true]);
  expect(await back.invoices.getGlobalConcurrency()).toBe(3);
  expect(await back.invoices.getGlobalRateLimit()).toEqual({ max: 500, duration: 1000 });
  expect([await summary(back), await summary(moved)]).toEqual([schedulers, []]);
  expect(Number((await back.lines.add("new", {})).id)).toBe(Number(lastId) + 1_000_001);
  await Promise.all([back.lines.resume(), moved.lines.resume()]);
  await Promise.all([back.lines.promoteJobs(), moved.lines.promoteJobs()]);
  expect(await back.work()).toEqual(["new"]);
  expect([...ran, ...(await moved.work())].sort()).toEqual(
    ["a", "b"].flatMap((f) => [`${f}(${f}-page)`, `${f}-page(${f}1,${f}2)`, `${f}1`, `${f}2`]).concat("held", "late"),
  );
  expect([await moved.invoices.count(), await moved.lines.count()]).toEqual([0, 0]);
});

it("does not move back schedulers that have ended", async () => {
  const moved = open("echomq");
  const endDate = Date.now() + 3000;
  await moved.invoices.upsertJobScheduler("dated", { every: HOUR, endDate }, { name: "dated" });
  await moved.invoices.upsertJobScheduler("once", { every: HOUR, limit: 1 }, { name: "once" });
  await moved.invoices.upsertJobScheduler("yearly", { pattern: "0 0 1 7 *" });
  await until(() => Date.now() > endDate);
  expect((await moved.work()).sort()).toEqual(["dated", "once"]);
  await runBlock("isPaused()");
  expect((await open("redis").invoices.getJobSchedulers()).map(({ key }) => key)).toEqual(["yearly"]);
  expect(await moved.invoices.getJobSchedulers()).toEqual([]);
});

it("leaves no runnable copy when the new version never ran", async () => {
  const before = open("redis");
  await addFlow(before, "a");
  await migrate();
  const [, command] = /`echomq (obliterate QUEUE[^`]*)`/.exec(readText(PAGE).split("### Rolling back")[1]!)!;
  for (const name of QUEUES) await cli(...command!.replace("QUEUE", name).split(" "), "--yes");
  expect(await before.work()).toEqual(["a1", "a2", "a-page(a1,a2)", "a(a-page)"]);
  expect(await open("echomq").work()).toEqual([]);
});
