/** Real NestJS, Bull Board, bullmq-otel and sandboxed processors, installed from the lock file in `ecosystem/`. */

import { execFile } from "node:child_process";
import { cp, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, it } from "vitest";
import { readText } from "../../project/tidy/repository.ts";
import { useServer } from "../../support/server/use-server.ts";
import { suiteFolder } from "../../support/temp-folder.ts";

const root = join(import.meta.dirname, "../../..");
const server = useServer({ tcp: true });
const folder = suiteFolder();

async function run(program: string, args: string[], env = {}): Promise<string> {
  return (await promisify(execFile)(program, args, { cwd: folder, env: { ...process.env, ...env }, timeout: 300_000 }))
    .stdout;
}

beforeAll(async () => {
  for (const source of ["test/ecosystem/bullmq/ecosystem", "examples/nestjs"])
    await cp(join(root, source), folder, { recursive: true });
  await run("npm", ["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline"]);
  await symlink(root, join(folder, "node_modules/echomq"));
}, 360_000);

it("the NestJS example compiles, runs a job and exits, with and without a server", async () => {
  await run(join(root, "node_modules/.bin/tsc"), []);
  for (const REDIS_URL of ["", server().url]) {
    expect(await run(process.execPath, ["main.js"], { REDIS_URL })).toBe("Job 1 sent welcome to ada@example.com\n");
  }
});

it.each([
  ["board.mjs", '["1","fails","broken"]'],
  ["otel.mjs", "process traced"],
  ["sandbox.mjs", '"returnvalue":42'],
])("%s prints the same as on BullMQ's Redis backend", async (program, part) => {
  const output = (backend: string) => run(process.execPath, [program, backend, server().url]);
  const expected = await output("redis");
  expect(expected).toContain(part);
  // Beside BullMQ's own keys, the backend would generate other IDs.
  await server().command("FLUSHALL");
  expect(await output("valkey")).toBe(expected);
  expect(await output("memory")).toBe(expected);
});

it.each([
  ["6.3.8", "bullmq-6.3.8"],
  ["6.9.14", "bullmq"],
])("no class closes, changes or blocks the application's client on BullMQ %s", async (version, name) => {
  // EchoMQ is copied, because through a link it would load this repository's BullMQ instead of the application's.
  const project = join(folder, version);
  for (const part of [
    "package.json",
    "dist/esm",
    "dist/storage/valkey",
    "dist/runtime/platform",
    "dist/runtime/history",
  ])
    await cp(join(root, part), join(project, "node_modules/echomq", part), { recursive: true });
  await symlink(join(folder, "node_modules", name), join(project, "node_modules/bullmq"));
  for (const shared of ["croner", "denque", "ioredis", "iovalkey"])
    await symlink(join(root, "node_modules", shared), join(project, "node_modules", shared));
  await cp(join(folder, "shared-client.cjs"), join(project, "main.cjs"));
  await server().command("FLUSHALL");
  const output = await run(process.execPath, [join(project, "main.cjs"), server().url]);
  expect(output).toBe(`BullMQ ${version} left the client ready\n`);
});

it("the guide's preload switches an ES module and its sandboxed processors", async () => {
  const [preload = ""] = /^require\("bullmq"\).*$/m.exec(readText("docs/guide/bullmq-backend.md")) ?? [];
  await writeFile(join(folder, "use-echomq.cjs"), preload);
  await server().command("FLUSHALL");
  await run(process.execPath, ["preloaded.mjs", server().url], { NODE_OPTIONS: "--require ./use-echomq.cjs" });
  expect(await server().command("KEYS", "bull:*")).toEqual([]);
  expect(await server().command("ZCARD", "emq:{inner}:pending")).toBe(2);
});
