/** Real NestJS, Bull Board, bullmq-otel and sandboxed processors, installed from the lock file in `ecosystem/`. */

import { execFile } from "node:child_process";
import { cp, symlink } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, it } from "vitest";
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
