/** Loggers, Sentry, OpenTelemetry and Effect, each in a program from `packages/` that gets only the test's server. */

import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, it } from "vitest";
import { readJson, readText, root } from "../../project/tidy/repository.ts";
import { installPackages } from "../../support/install-packages.ts";
import { useServer } from "../../support/server/use-server.ts";
import { startProgram } from "../web/start-program.ts";

const folder = join(import.meta.dirname, "packages");
const server = useServer({ tcp: true });

beforeAll(() => installPackages(folder, "npm run link"), 600_000);

function run(...args: string[]) {
  const options = { cwd: folder, env: { ECHOMQ_URL: server().url }, timeout: 120_000 };
  return promisify(execFile)(process.execPath, args, options);
}

/** Runs a program that must not warn, and returns the JSON that it prints. */
async function resultOf(...args: string[]): Promise<unknown> {
  const { stdout, stderr } = await run(...args);
  expect(stderr).toBe("");
  return JSON.parse(stdout);
}

/** Saves a module where it can import the packages, and returns its path. */
function saved(name: string, code: string): string {
  const path = join(folder, "node_modules", `${name}.mjs`);
  writeFileSync(path, code);
  return path;
}

const sampleOf = (page: string) => /^```js\n(.*?)^```$/ms.exec(readText(page))![1]!;

it.each(["console", "pino", "winston"])("%s shows an error's text and cause, passed as it is", async (logger) => {
  const { stdout, stderr } = await run("loggers.mjs", logger);
  expect(stdout + stderr).toContain("a listener threw: Error: no receipt (caused by Error: the table is missing)");
});

it("the guide's adapter keeps pino's fields", async () => {
  const line = await resultOf("loggers.mjs", saved("adapter", sampleOf("docs/operate/monitoring.md")));
  expect(line).toMatchObject({ level: 50, err: { stack: expect.stringContaining("loggers.mjs") } });
});

it("the recipe reports every kind of death to Sentry once, except a clean cancellation", async () => {
  const events = await resultOf("deaths.mjs", saved("recipe", sampleOf("docs/recipes/error-reports.md")));
  const expected = [
    /^crashes crashed: /,
    /^expires expired: /,
    /^invalid failed: .*schema/,
    /^late deadline: .*deadline/,
    /^overdue deadline: .*deadline/,
    /^parent child: .*fetch failed/,
    /^slow failed: .*timeout of 10 ms/,
    /^step failed: refused/,
    /^throws failed: refused/,
    /^unrefunded cancelled: /,
  ];
  expect((events as string[]).toSorted()).toEqual(expected.map((pattern): unknown => expect.stringMatching(pattern)));
});

it("the recipe reports blocked workflows to Sentry, with their cause", async () => {
  const events = await resultOf("blocks.mjs", saved("recipe", sampleOf("docs/recipes/error-reports.md")));
  const expected = [
    /^changed blocked, code mismatch: .*"first"/,
    /^crashes blocked, retries stopped: .*exit/,
    /^guarded blocked, failing: middleware is down/,
    /^step blocked, failing: .*step is down/,
  ];
  expect((events as string[]).toSorted()).toEqual(expected.map((pattern): unknown => expect.stringMatching(pattern)));
});

it("with Sentry as the provider, a request's trace reaches its workflow and the job that this adds", async () => {
  const names = ["POST /paid", "send shop", "process shop", "step run shop", "smtp"];
  expect(await resultOf("sentry-trace.mjs")).toEqual(expect.arrayContaining(names));
});

it.each([
  ["inline", []],
  ["sandboxed", ["--sandbox"]],
])("echomq http and echomq work share a trace with --trace: %s", async (queue, flags) => {
  const token = "0123456789abcdef";
  const env = { ECHOMQ_URL: server().url, ECHOMQ_HTTP_TOKEN: token, NODE_OPTIONS: "--import=./tracing.mjs" };
  const cli = join(root, (readJson("package.json") as { bin: { echomq: string } }).bin.echomq);
  const start = (...args: string[]) => startProgram([process.execPath, cli, ...args, "--trace"], env, folder);
  const handler = saved(
    "handler",
    'export default (_, { step }) => step.version(1).then(() => step.run("a", () => 1));',
  );
  const [api, worker] = [start("http", "--queue", queue, "--port", "0"), start("work", queue, handler, ...flags)];
  await fetch(`${await api.prints(/http:\/\/[\d.:]+\//)}queues/${queue}/jobs`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    body: '{"name":"send"}',
  });
  const traceId = await api.prints(/(?<=span send \w+ )\w{32}/);
  expect(await worker.prints(/(?<=span step run \w+ )\w{32}/)).toBe(traceId);
});

it("a shared Effect runtime keeps nothing of workflows that abort their work in onSuspend", async () => {
  const leftAfter = (mode: string) => resultOf("--expose-gc", "effect-runtime.mjs", mode);
  expect(await leftAfter("abort")).toEqual({ runs: 20, scheduled: 20, open: 0, retained: 0 });
  expect(await leftAfter("leave")).toEqual({ runs: 20, scheduled: 20, open: 20, retained: 20 });
});
