/** Queue definitions with a real server, sandboxes and the built command. */

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import type * as Package from "../../../src/index.ts";
import { useServer } from "../../support/server/use-server.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { echomq, MODES, root } from "./sandbox/sandboxed.ts";

const server = useServer({ tcp: true });
const url = () => `valkey://127.0.0.1:${server().port}`;
const COMMAND = join(root, "dist/cli/main.js");

const QUEUES = `
import { defineQueue, typed } from "echomq";
import { json, withCompression } from "echomq/codec";
import { z } from "zod";
export const mail = defineQueue("mail", {
  jobs: { send: { data: z.object({ tenantId: z.string() }), result: typed(), opts: { attempts: 2 } } },
  lane: (data) => data.tenantId,
});
export const billing = defineQueue("billing", {
  workflows: {
    trial: { data: z.object({ tenantId: z.string().default("acme") }), messages: { paid: typed() }, ifExhausted: "dead" },
  },
  codec: withCompression(json, { above: 0 }),
});`;

const HANDLERS = `
import { billing, mail } from "./queues.mjs";
const withTenant = (job, _context, next) => next({ tenantId: job.data.tenantId });
export default billing.handlers({
  async trial(_job, { step, children, tenantId }) {
    const called = await step.call("call", mail.job("send", { tenantId }));
    const { child } = await children.run({ child: mail.job("send", { tenantId }) });
    const invalid = await step.call("invalid", mail.job("send", {})).catch(({ cause }) => cause.code);
    await step.wait("paid");
    return [called, child, invalid];
  },
}, { use: [withTenant] });`;

const PLANS = `
import { defineQueue } from "echomq";
import * as v from "valibot";
const data = v.object({ to: v.pipe(v.string(), v.url()) });
export const plans = defineQueue("plans", { workflows: { plan: { data, messages: { paid: v.number() } } } });
export default plans.handlers({
  async plan(job, { step }) {
    await step.wait("paid");
    await job.updateData(job.data);
    await job.updateData({ to: "secret" });
  },
});`;

async function project() {
  await server().command("FLUSHALL");
  const files = {
    "queues.mjs": QUEUES,
    "handlers.mjs": HANDLERS,
    "plans.mjs": PLANS,
    "plain.mjs": "export default { trial() {} };",
    "jobs.ndjson": '{"tenantId":"acme"}\n{"tenantId":"globex"}\n',
    "refused.mjs": 'export default () => new Response("down", { status: 503 });',
    "bad.csv": "Tenant,to\nacme,ada\n",
    "bad.ndjson": '{"tenantId":"acme"}\n{}\n',
  };
  const folder = tempFolder(files, join(root, "coverage"));
  const queues = (await import(pathToFileURL(join(folder, "queues.mjs")).href)) as Record<
    "mail" | "billing",
    Package.QueueDefinition
  >;
  const options = { connection: url() };
  const closing = <Opened extends Package.Closable>(opened: Opened): Opened => {
    onTestFinished(async () => void (await opened.close()));
    return opened;
  };
  const args = (line: string) => [COMMAND, ...line.split(" "), "--definitions", "queues.mjs", "--url", url()];
  return {
    ...queues,
    folder,
    options,
    closing,
    /** Runs a command to its end. */
    run: (line: string) =>
      new Promise<{ code: unknown; text: string }>((resolve) => {
        execFile(process.execPath, args(line), { cwd: folder }, (error, stdout, stderr) =>
          resolve({ code: error?.code ?? 0, text: stdout + stderr }),
        );
      }),
    /** Starts a command that runs until the test ends, and returns its first output. */
    async start(line: string): Promise<string> {
      const env = { ...process.env, ECHOMQ_HTTP_TOKEN: "0123456789abcdef" };
      const child = spawn(process.execPath, args(line), { cwd: folder, env, stdio: ["ignore", "pipe", "inherit"] });
      onTestFinished(() => void child.kill("SIGKILL"));
      return String((await once(child.stdout, "data"))[0]);
    },
    startMailWorker: () => closing(new echomq.Worker(queues.mail, (job) => job.lane, options)),
  };
}

it.each(MODES)("a %s sandbox runs middleware, and applies the definitions of the jobs it adds", async (sandbox) => {
  const { billing, folder, options, closing, startMailWorker } = await project();
  startMailWorker();
  closing(new echomq.Worker(billing, join(folder, "handlers.mjs"), { ...options, sandbox }));
  const queue = closing(new echomq.Queue(billing, options)) as Package.Queue;
  const job = await queue.add("trial", {}, { keepResult: "1m" });
  await queue.send(job.id, "paid", 1);
  expect([await job.result(), await job.getState()]).toEqual([["acme", "acme", "invalid_payload"], "completed"]);
});

it.each(MODES)("a %s sandbox fails a job whose handler returns a failed response", async (sandbox) => {
  const { mail, folder, options, closing } = await project();
  closing(new echomq.Worker(mail, join(folder, "refused.mjs"), { ...options, sandbox }));
  const queue = closing(new echomq.Queue(mail, options)) as Package.Queue;
  await expect(queue.addAndWait("send", { tenantId: "acme" }, { opts: { attempts: 1 } })).rejects.toThrow(
    "HTTP status 503",
  );
});

it("a sandbox's invalid messages and writes are logged, without their values", async () => {
  const { folder, options, closing } = await project();
  const file = join(folder, "plans.mjs");
  const { plans } = (await import(pathToFileURL(file).href)) as { plans: Package.QueueDefinition };
  const lines: string[] = [];
  const logger = { debug() {}, info() {}, error() {}, warn: (line: string) => void lines.push(line) };
  closing(new echomq.Worker(plans, file, { ...options, sandbox: "thread", logger }));
  const add = { name: "plan", data: { to: "https://example.com", coupon: "HALF" }, opts: { attempts: 1 } };
  await closing(new echomq.Queue("plans", options)).send("ada", "paid", "secret", { add });
  await until(() => lines.some((line) => line.includes("is dead")));
  expect(lines.join()).toMatch(/invalid_message.*dropped_member.*schema at to/s);
  expect(lines.join()).not.toContain("secret");
});

it("a sandbox module and its worker must agree on the definition", async () => {
  const { billing, folder, options, closing } = await project();
  const ready = (queue: string | Package.QueueDefinition, file: string) =>
    closing(
      new echomq.Worker(queue, join(folder, file), { ...options, sandbox: "thread", autorun: false }),
    ).waitUntilReady();
  await expect(ready(billing, "plain.mjs")).rejects.toThrow("export default definition.handlers");
  await expect(ready("billing", "handlers.mjs")).rejects.toThrow("in place of the name");
});

it("add, http, work and check-replay load a module of definitions", async () => {
  const { mail, billing, options, closing, run, start, startMailWorker } = await project();
  const [mails, trials] = [mail, billing].map((each) => closing(new echomq.Queue(each, options)) as Package.Queue);
  expect(await run("add mail send --file bad.ndjson")).toEqual({
    code: 2,
    text: expect.stringContaining("line 2: ") as unknown,
  });
  expect((await run("add mail send --file bad.csv")).text).toMatch(/row 2: .* The columns are "Tenant", "to"/);
  expect(await run("add mails send")).toEqual({
    code: 2,
    text: expect.stringContaining("they have billing, mail") as unknown,
  });
  expect((await run("add mail send --file jobs.ndjson")).code).toBe(0);
  const api = (JSON.parse(await start("http --port 0 --json")) as { url: string }).url;
  await fetch(`${api}queues/mail/jobs`, {
    method: "POST",
    headers: { authorization: "Bearer 0123456789abcdef", "content-type": "application/json" },
    body: JSON.stringify({ name: "send", data: { tenantId: "initech" } }),
  });
  expect((await mails!.searchJobs()).jobs.map(({ lane }) => String(lane)).toSorted()).toEqual([
    "acme",
    "globex",
    "initech",
  ]);

  startMailWorker();
  expect((await run("add billing trial --job-id first")).code).toBe(0);
  await start("work billing handlers.mjs");
  await until(async () => JSON.stringify(await trials!.getSteps("first")).includes('"paid"'));
  expect(await run("check-replay billing handlers.mjs")).toEqual({
    code: 0,
    text: "trial  version 1  one job\nchecked the data of one job, 0 messages and 0 schedulers\nchecked one job: 0 would be blocked\n",
  });
});

it("a defined plain job costs the server the same commands as one by name", async () => {
  const { options } = await project();
  const definition = echomq.defineQueue("defined", {
    jobs: { send: { data: echomq.typed<{ tenantId: string }>() } },
    workflows: { other: { data: echomq.typed<{ tenantId: string }>() } },
    lane: (data) => data.tenantId,
  });
  /** The commands from the add of a job to its acknowledgement, including those inside scripts. */
  async function commandsOf(source: string, opts: Package.JobOptions): Promise<string[]> {
    const queue = new echomq.Queue(source, options);
    const worker = new echomq.Worker(source, { send() {}, other() {} }, { ...options, heartbeatInterval: "1m" });
    const stats = async () =>
      String(await server().command("INFO", "commandstats")).match(/cmdstat_[\w|]+:calls=\d+/g) ?? [];
    const runOne = async () => {
      await until(async () => String(await server().command("CLIENT", "LIST")).includes("flags=b"));
      await server().command("CONFIG", "RESETSTAT");
      const completed = new Promise((resolve) => worker.once("completed", resolve));
      await Promise.all([queue.add("send", { tenantId: "acme" }, opts), completed]);
      return (await stats()).filter((line) => !line.includes("blpop")).toSorted();
    };
    // The first few jobs have other counts, and background work adds commands to some runs, so this takes the median.
    const runs: string[][] = [];
    for (let round = 0; round < 20; round++) runs.push(await runOne());
    await Promise.all([worker.close(), queue.close()]);
    return runs.toSorted((one, other) => totalOf(one) - totalOf(other))[10]!;
  }
  const totalOf = (lines: string[]) => lines.reduce((sum, line) => sum + Number(line.split("=")[1]), 0);
  const named = await commandsOf("named", { lane: "acme" });
  expect(totalOf(named)).toBeGreaterThan(0);
  expect(await commandsOf(definition as never, {})).toEqual(named);
});
