/**
 * The guide's setup for testing BullMQ code, from its own text, in the real test runners and with the built package.
 */

import { execFile } from "node:child_process";
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { build } from "rolldown";
import { beforeAll, expect, it } from "vitest";
import { readJson, readText, root } from "../../project/tidy/repository.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { installTestingPackages, JEST } from "../testing/run-node.ts";

const TIMEOUT = "--testTimeout=60000";
const JEST_ARGS = [...JEST, "--transform={}", TIMEOUT];

/** The application that the page leaves to the reader. */
const MAIL = `
import { Queue, Worker } from "bullmq";

const connection = { host: "localhost", port: 6379 };

export const mailer = { send: async () => {} };
export const queue = new Queue("mail", { connection });
export const worker = new Worker("mail", (job) => mailer.send(job.data.to), { connection });

export const remind = (to) =>
  queue.add("remind", { to }, { delay: 60_000, attempts: 3, backoff: { type: "exponential", delay: 10_000 } });
`;

/** What the page promises. These tests share one worker. */
const TESTS = `
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { advance } from "./advance.js";
import { mailer, queue, remind, worker } from "./mail.js";

afterEach(async () => {
  await queue.obliterate({ force: true });
  vi.restoreAllMocks();
});

afterAll(async () => {
  await worker.close();
  await queue.close();
});

test("sends the reminder after a minute", async () => {
  const send = vi.spyOn(mailer, "send").mockResolvedValue();
  await remind("ada@example.com");
  await advance(59);
  expect(send).not.toHaveBeenCalled();
  await advance(1);
  expect(send).toHaveBeenCalledWith("ada@example.com");
});

test("gives up after three attempts", async () => {
  const send = vi.spyOn(mailer, "send").mockRejectedValue(new Error("HTTP 503"));
  const job = await remind("ada@example.com");
  await advance(60 + 10 + 20);
  expect(send).toHaveBeenCalledTimes(3);
  expect(await job.getState()).toBe("failed");
});

function sendTimes() {
  const [start, seconds] = [Date.now(), []];
  vi.spyOn(mailer, "send").mockImplementation(async () => void seconds.push(Math.floor((Date.now() - start) / 1000)));
  return seconds;
}

test("a scheduler", async () => {
  const seconds = sendTimes();
  await queue.upsertJobScheduler("digest", { every: 60_000 });
  await advance(150);
  expect(seconds).toEqual([0, 60, 120]);
});

test("a rate limit", async () => {
  const seconds = sendTimes();
  await queue.setGlobalRateLimit(2, 10_000);
  await queue.addBulk(Array(5).fill({ name: "now", data: {} }));
  await advance(30);
  expect(seconds).toEqual([0, 0, 10, 10, 20]);
});

test("many jobs at once", async () => {
  const seconds = sendTimes();
  await queue.addBulk(Array(1000).fill({ name: "now", data: {} }));
  await advance(0);
  expect(seconds).toHaveLength(1000);
  await queue.addBulk(Array(1000).fill({ name: "later", data: {}, opts: { delay: 1000 } }));
  await advance(1);
  expect(seconds).toHaveLength(2000);
});

test("a stalled job", async () => {
  const seconds = sendTimes();
  await worker.pause();
  await queue.add("now", {});
  const crashing = new worker.constructor("mail", null, { connection: {}, autorun: false });
  expect(await crashing.getNextJob("token")).toBeDefined();
  await crashing.close();
  await worker.resume();
  await advance(29);
  expect(seconds).toEqual([]);
  await advance(62);
  expect(seconds).toHaveLength(1);
});

test("a delay of days", async () => {
  const seconds = sendTimes();
  const job = await queue.add("later", {}, { delay: 3 * 86_400_000 });
  expect(job.delay).toBe(3 * 86_400_000);
  await job.promote();
  await advance(1);
  expect(seconds).toEqual([0]);
});`;

const PAGE = readText("docs/guide/bullmq-backend.md");
const SAMPLES = new Map(
  [...PAGE.matchAll(/^```js\n\/\/ (\S+)\n(.*?)^```$/gms)].map(([, name, code]) => [name!, code!]),
);
const JEST_TIMERS = /`(jest\.useFakeTimers\(.+?\))`/.exec(PAGE)![1]!;

const FILES = new Map([
  ...SAMPLES,
  ["mail.js", MAIL],
  ["mail.test.js", TESTS],
  ["vitest.config.js", 'export default { test: { setupFiles: ["./vitest.setup.js"] } };'],
  ["jest.config.cjs", 'module.exports = { setupFilesAfterEnv: ["./jest.setup.js"] };'],
  ["jest.setup.js", SAMPLES.get("vitest.setup.js")!.replace("vi.useFakeTimers()", JEST_TIMERS)],
]);

const parent = suiteFolder();

beforeAll(() => {
  installTestingPackages();
  // Vitest would compile a linked package as if it were the project's own code.
  for (const part of ["dist", "package.json"])
    cpSync(join(root, part), join(parent, "node_modules/echomq", part), { recursive: true });
  const { dependencies } = readJson("package.json") as { dependencies: object };
  for (const name of ["bullmq", "vitest", ...Object.keys(dependencies)]) {
    mkdirSync(dirname(join(parent, "node_modules", name)), { recursive: true });
    symlinkSync(join(root, "node_modules", name), join(parent, "node_modules", name));
  }
}, 600_000);

function project(name: string, type: string, edit = (code: string) => code): string {
  const folder = join(parent, name);
  mkdirSync(folder);
  writeFileSync(join(folder, "package.json"), JSON.stringify({ type }));
  for (const [file, code] of FILES) writeFileSync(join(folder, file), edit(code));
  return folder;
}

const forJest = (code: string) => code.replaceAll('"vitest"', '"@jest/globals"').replaceAll(/\bvi\b/g, "jest");

async function outputOf(cwd: string, args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { cwd, env: { NO_COLOR: "1" } });
  return stdout + stderr;
}

const ALL_PASS = /Tests:? +7 passed/;

it("passes in Vitest", { timeout: 300_000 }, async () => {
  const args = [join(root, "node_modules/vitest/vitest.mjs"), "run", TIMEOUT];
  expect(await outputOf(project("vitest", "module"), args)).toMatch(ALL_PASS);
});

it("passes in Jest's ES module mode", { timeout: 300_000 }, async () => {
  expect(await outputOf(project("jest-modules", "module", forJest), JEST_ARGS)).toMatch(ALL_PASS);
});

it("passes in Jest when its imports are compiled to require", { timeout: 300_000 }, async () => {
  const folder = project("jest-commonjs", "commonjs", forJest);
  for (const name of ["mail.js", "advance.js", "mail.test.js", "jest.setup.js"]) {
    const file = join(folder, name);
    await build({ input: file, external: (id) => id !== file, treeshake: false, output: { file, format: "cjs" } });
  }
  expect(await outputOf(folder, JEST_ARGS)).toMatch(ALL_PASS);
});
