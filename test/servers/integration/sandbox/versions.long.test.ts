/** A workflow in a sandbox is handed over, blocked and freed like one in the worker's thread. */

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { tempFolder } from "../../../support/temp-folder.ts";
import { until } from "../../../support/until.ts";
import { echomq, MODES, writeModule } from "./sandboxed.ts";

/** The log line is a round trip to the worker, so the news of its closing arrives before the step ends. */
const handler = (first: string) => `
import { existsSync, writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
export default async (job, { step, log }) => {
  await step.version(2);
  await step.run("${first}", async () => {
    writeFileSync(job.data.started, "", { flag: "wx" });
    while (!existsSync(job.data.closing)) await setTimeout(5);
    await log("charged");
  });
  return await step.run("ship", () => "shipped");
};`;

it.each(MODES)("a %s hands a workflow over, and blocks it until its code is back", async (sandbox) => {
  const folder = tempFolder({});
  const files = { started: join(folder, "started"), closing: join(folder, "closing") };
  const shared = {
    connection: `file:${join(folder, "jobs")}`,
    logger: { debug() {}, info() {}, warn() {}, error() {} },
  };
  const queue = new echomq.Queue("orders", shared);
  onTestFinished(() => queue.close());
  const deploy = (code: string) => {
    const worker = new echomq.Worker("orders", writeModule(code), { ...shared, sandbox });
    onTestFinished(() => worker.close({ timeout: 0 }));
    return worker;
  };
  const job = await queue.add("order", files, { attempts: 1, keepResult: "1m" });

  const original = deploy(handler("charge"));
  await until(() => existsSync(files.started));
  const closing = original.close();
  writeFileSync(files.closing, "");
  await closing;
  expect(await queue.getSteps(job.id)).toMatchObject([{ name: "charge", state: "completed" }]);

  const renamed = deploy(handler("bill"));
  await until(async () => (await queue.getBlockedCount()) === 1);
  await renamed.close();
  expect(await queue.getJob(job.id)).toMatchObject({ blocked: { expected: "charge", called: "bill" } });

  const { attempts } = (await queue.getJob(job.id))!;
  const plain = deploy(`import { appendFileSync } from "node:fs";
export default (job) => appendFileSync(job.data.started, "ran");`);
  await until(async () => {
    await queue.promote(job.id);
    return (await queue.getJob(job.id))!.attempts > attempts + 2;
  });
  await plain.close();
  expect(readFileSync(files.started, "utf8")).toBe("ran");

  deploy(handler("charge"));
  expect(await job.result()).toBe("shipped");
});

it.each(MODES)("a %s frees a blocked job with step.has, although a parallel branch is slow", async (sandbox) => {
  const release = (mail: string) => `
import { setTimeout } from "node:timers/promises";
export default async (_job, { step }) => {
  await step.version(1);
  const name = ${mail};
  const mailing = setTimeout(20).then(() => step.run(name, () => name));
  const [sent] = await Promise.all([mailing, step.wait("approve")]);
  return sent;
};`;
  const shared = {
    connection: `file:${tempFolder({})}/jobs`,
    logger: { debug() {}, info() {}, warn() {}, error() {} },
  };
  const queue = new echomq.Queue("orders", shared);
  onTestFinished(() => queue.close());
  const runUntil = async (code: string, isDone: () => Promise<boolean>) => {
    const worker = new echomq.Worker("orders", writeModule(code), { ...shared, sandbox });
    onTestFinished(() => worker.close({ timeout: 0 }));
    await until(isDone);
    await worker.close();
  };
  const job = await queue.add("order", {}, { attempts: 1, keepResult: "1m" });

  await runUntil(release('"mail"'), async () => JSON.stringify(await queue.getSteps(job.id)).includes("completed"));
  await queue.send(job.id, "approve");
  await runUntil(
    `export default (_job, { step }) => step.sleep("other", 1);`,
    async () => (await queue.getBlockedCount()) === 1,
  );
  const repaired = release('step.has("mail") ? "mail" : "receipt"');
  const worker = new echomq.Worker("orders", writeModule(repaired), { ...shared, sandbox });
  onTestFinished(() => worker.close());
  expect(await job.result()).toBe("mail");
});
