/**
 * Node.js 22.7 runs the package, but cannot build it. Its `Buffer.from` writes Latin-1 in place of UTF-8 after some
 * thousands of calls, so each program here converts enough text to get there.
 */

import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, it } from "vitest";
import { nodeProgram } from "../../../scripts/test/node-program.mjs";
import { useServer } from "../../support/server/use-server.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { root } from "../tidy/repository.ts";

const ROWS = 5000;
const server = useServer({ tcp: true });
const folder = suiteFolder();
let node = "";

beforeAll(() => {
  node = nodeProgram("22.7.0");
}, 200_000);

async function run(...args: string[]): Promise<string> {
  const env = { ECHOMQ_URL: `redis://127.0.0.1:${server().port}` };
  return (await promisify(execFile)(node, args, { cwd: root, env, maxBuffer: 2 ** 26 })).stdout;
}

/** Runs before the program, as an application that has been up for a while would. */
const WARM_UP = `data:text/javascript,
  let calls = 0;
  while (Buffer.from("\\xfc").length === 2) if (++calls > 1e8) throw new Error("This Node.js lacks the bug");`;

const PROGRAM = `
import { Queue, Worker } from "echomq";
const options = { connection: process.argv[1] };
const queue = new Queue("mail", options);
const seen = new Set();
const worker = new Worker("mail", (job) => job.data.to, { ...options, concurrency: 100 });
let left = ${ROWS};
const finished = new Promise((resolve) => worker.on("completed", (job, result) => {
  seen.add([job.name, job.lane, result].join());
  if (--left === 0) resolve();
}));
const job = { name: "grüße", data: { to: "Müller" }, opts: { lane: "Köln" } };
for (let added = 0; added < ${ROWS}; added += 1000) await queue.addBulk(Array(1000).fill(job));
await finished;
await worker.close();
await queue.close();
console.log([...seen].join("|"));`;

it.each([
  ["memory", () => "memory:"],
  ["a folder", () => `file:${join(folder, "store")}`],
  ["Valkey", () => `redis://127.0.0.1:${server().port}`],
])("jobs in %s keep their accents", { timeout: 120_000 }, async (_, url) => {
  expect(await run("--import", WARM_UP, "--input-type=module", "-e", PROGRAM, url())).toBe("grüße,Köln,Müller\n");
});

it.each([
  ["utf8.jsonl", "utf8", '{"to":"Müller"}\n', []],
  ["utf8.csv", "utf8", "Müller\n", []],
  ["declared.csv", "latin1", "Müller\n", ["--encoding", "windows-1252"]],
] as const)("the command keeps the accents of %s", { timeout: 120_000 }, async (name, encoding, row, flags) => {
  const file = join(folder, name);
  writeFileSync(file, (name.endsWith(".csv") ? "to\n" : "") + row.repeat(ROWS), encoding);
  const cli = (...args: string[]) => run("--import", WARM_UP, "dist/cli/main.js", ...args);
  await cli("add", name, "row", "--file", file, ...flags);
  const listed = await cli("jobs", name, "pending", "--json", "--limit", "1000", "--from", "last");
  expect(listed.match(/"Müller"/g)?.length).toBe(1000);
});

it("the build names the versions that it needs", async () => {
  await expect(run("scripts/check-node.mjs")).rejects.toThrow(/20\.19.*22\.12.*this is v22\.7\.0/);
});
