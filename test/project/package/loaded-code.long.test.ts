/** A process that uses a server loads no embedded engine, and the bundles stay cheap to load. */

import { execFile } from "node:child_process";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { bundleProducer } from "../../../tools/package/producer-bundle.ts";
import { useServer } from "../../support/server/use-server.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { root } from "../tidy/repository.ts";

const server = useServer({ tcp: true });
const url = () => `redis://127.0.0.1:${server().port}`;

/** The bundler marks where each module begins. */
const EMBEDDED_CODE = /^\/\/ (?:storage\/embedded\/(?:embedded-engine|store\/keyspace)|transition\/job\/turn)\.js$/m;

/** `require.cache` would miss ES modules. */
const REPORT = `
  const urls = [];
  require("node:module").registerHooks({ load: (url, context, next) => (urls.push(url), next(url, context)) });
  process.on("exit", () => console.log(JSON.stringify(urls.filter((url) => url.startsWith("file:")))));
`;

const ONE_JOB = `
  import { Queue, Worker } from "echomq";
  const [queue, worker] = [new Queue("loaded"), new Worker("loaded", () => 1)];
  await queue.addAndWait("job", {});
  await Promise.all([queue.close(), worker.close()]);
`;

/** The paths of the files that a program loads. */
async function filesOf(connection: string, args: readonly string[]): Promise<string[]> {
  const report = join(tempFolder({ "report.cjs": REPORT }), "report.cjs");
  const options = { cwd: root, env: { ECHOMQ_URL: connection } };
  const { stdout } = await promisify(execFile)(process.execPath, ["--require", report, ...args], options);
  return (JSON.parse(stdout.trim().split("\n").at(-1)!) as string[]).map((file) => fileURLToPath(file));
}

async function loadsEmbedded(connection: string, args: readonly string[]): Promise<boolean> {
  return (await filesOf(connection, args)).some((file) => EMBEDDED_CODE.test(readFileSync(file, "utf8")));
}

const evaluate = (program: string) => ["--input-type=module", "--eval", program];

it("a queue and a worker load the embedded engine only if they use it", async () => {
  const args = evaluate(ONE_JOB);
  expect(await loadsEmbedded(url(), args)).toBe(false);
  expect(await loadsEmbedded("memory:", args)).toBe(true);
});

it.each([
  { name: "a queue and a worker", program: ONE_JOB, filesMax: 60, bytesMax: 2_700_000 },
  { name: "echomq/protocol", program: 'import "echomq/protocol";', filesMax: 5, bytesMax: 250_000 },
])("$name: at most $filesMax files and $bytesMax bytes load", async ({ program, filesMax, bytesMax }) => {
  const own = (await filesOf(url(), evaluate(program))).filter((file) => file.startsWith(join(root, "dist")));
  expect(own.length).toBeGreaterThan(0);
  expect(own.length).toBeLessThanOrEqual(filesMax);
  expect(own.reduce((sum, file) => sum + statSync(file).size, 0)).toBeLessThanOrEqual(bytesMax);
});

it.each([0, 1, 2, 4, 8])("a store in memory opens %i ticks after other imports have begun", async (ticks) => {
  const program = `
    import { Queue } from "echomq";
    const remote = new Queue("remote");
    const begun = Promise.all([remote.add("job", {}), import("echomq/testing")]);
    for (let tick = 0; tick < ${ticks}; tick++) await null;
    const local = new Queue("local", { connection: "memory:" });
    await Promise.all([local.add("job", {}), begun]);
    await Promise.all([remote.close(), local.close()]);
  `;
  expect(await loadsEmbedded(url(), evaluate(program))).toBe(true);
});

it.each(["hono", "@hono/node-server"])("the dashboard runs the installed %s", async (name) => {
  const files = await filesOf(url(), evaluate('import "echomq/dashboard";'));
  expect(files.filter((file) => file.startsWith(join(root, "node_modules", name)))).not.toEqual([]);
});

it("the CLI loads the embedded engine only if it uses it", async () => {
  const args = ["dist/cli/main.js", "add", "loaded", "job", "{}"];
  expect(await loadsEmbedded(url(), args)).toBe(false);
  expect(await loadsEmbedded(`file:${tempFolder()}`, args)).toBe(true);
});

it("the bundled CLI imports a user's module that has top-level await", async () => {
  const module = 'export const mail = (await import("echomq")).defineQueue("mail", { jobs: { send: {} } });';
  const file = join(tempFolder({ "queues.mjs": module }, join(root, "coverage")), "queues.mjs");
  expect(await loadsEmbedded(url(), ["dist/cli/main.js", "add", "mail", "send", "{}", "--definitions", file])).toBe(
    false,
  );
});

it("the bundle has few files, with one byte per character and no code of a dependency", () => {
  const folder = join(root, "dist/esm");
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".js"));
  expect(files.length).toBeLessThan(150);
  const read = (file: string) => readFileSync(join(folder, file), "utf8");
  expect(files.filter((file) => /[\u0100-\uffff]/.test(read(file)))).toEqual([]);
  expect(files.filter((file) => /^\/\/ \S*node_modules\//m.test(read(file)))).toEqual([]);
});

it.each([
  ['export { defineQueue } from "echomq";', 150_000],
  ['export * from "echomq/ai";', 100_000],
  ['export * from "echomq/codec";', 100_000],
  ['export * from "echomq/low-level";', 250_000],
  ['export * from "echomq/opentelemetry";', 250_000],
  ['export * from "echomq/prometheus";', 250_000],
])("a bundle of %s leaves out the queue, the worker and the engines", async (program, bytesMax) => {
  expect((await bundleProducer([], program)).length).toBeLessThan(bytesMax);
});
