/** A process that uses a server loads no embedded engine, and the bundles stay cheap to load. */

import { execFile } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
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

async function loadsEmbedded(connection: string, args: readonly string[]): Promise<boolean> {
  const report = join(tempFolder({ "report.cjs": REPORT }), "report.cjs");
  const options = { cwd: root, env: { ECHOMQ_URL: connection } };
  const { stdout } = await promisify(execFile)(process.execPath, ["--require", report, ...args], options);
  const files = JSON.parse(stdout.trim().split("\n").at(-1)!) as string[];
  return files.some((file) => EMBEDDED_CODE.test(readFileSync(new URL(file), "utf8")));
}

it("a queue and a worker load the embedded engine only if they use it", async () => {
  const args = ["--input-type=module", "--eval", ONE_JOB];
  expect(await loadsEmbedded(url(), args)).toBe(false);
  expect(await loadsEmbedded("memory:", args)).toBe(true);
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
  expect(files.filter((file) => /^\/\/\S* \S*node_modules\//m.test(read(file)))).toEqual([]);
});

it("a bundle that imports only defineQueue leaves out the queue, the worker and the engines", async () => {
  const code = await bundleProducer([], 'export { defineQueue } from "echomq";');
  expect(code.length).toBeLessThan(150_000);
});
