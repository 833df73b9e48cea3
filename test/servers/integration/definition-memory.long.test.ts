/** Stored defaults and `echomq check-replay` stay within a small heap. Each runs in a process of its own. */

import { execFile } from "node:child_process";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { useServer } from "../../support/server/use-server.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { echomq, root } from "./sandbox/sandboxed.ts";

const server = useServer({ tcp: true });
const url = () => `valkey://127.0.0.1:${server().port}`;

function node(heapMb: number, ...args: string[]): Promise<{ code: unknown; out: string; error: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [`--max-old-space-size=${heapMb}`, ...args], { cwd: root }, (failure, out, error) =>
      resolve({ code: failure === null ? 0 : (failure.code ?? failure.signal), out, error }),
    );
  });
}

const CONSTANTS = '{ quantity: z.number().default(1), unit: z.string().default("pc"), note: z.string().default("") }';
const UUID = "{ id: z.string().default(() => crypto.randomUUID()) }";

it.each([
  { what: "constants past the limit", row: CONSTANTS, rows: 330_000, status: 413 },
  { what: "generated IDs at the limit, below a long key", row: UUID, rows: 100_000, key: 700_000, status: 200 },
  { what: "generated IDs past the limit", row: UUID, rows: 300_000, status: 413 },
  { what: "a long default", row: '{ terms: z.string().default("x".repeat(5000)) }', rows: 90_000, status: 413 },
  {
    what: "a bulk",
    row: "{ days: z.array(z.object({})).default(Array(30).fill({})) }",
    rows: 320,
    jobs: 1000,
    status: 413,
  },
])("a request with $what gets $status in a heap of 256 MB", async ({ row, rows, key = 1, jobs, status }) => {
  const program = `
    import { defineQueue } from "echomq";
    import { createHttpApi } from "echomq/http";
    import { z } from "zod";
    const imports = defineQueue("imports", { jobs: { load: { data: z.record(z.string(), z.array(z.object(${row}))) } } });
    const api = createHttpApi({ queues: [imports], connection: "${url()}", authorize: () => true });
    const job = { name: "load", data: { ["k".repeat(${key})]: Array(${rows}).fill({}) } };
    const body = JSON.stringify(${jobs === undefined ? "job" : `{ jobs: Array(${jobs}).fill(job) }`});
    const path = "http://localhost/queues/imports/${jobs === undefined ? "jobs" : "bulk"}";
    const response = await api.fetch(new Request(path, { method: "POST", headers: { "content-type": "application/json" }, body }));
    console.log(response.status, await response.text());
    await api.close();`;
  const { out } = await node(256, "--input-type=module", "-e", program);
  expect(out).toMatch(status === 413 ? /^413 .*The schema adds more than/ : /^200 /);
});

it("check-replay counts a backlog that is larger than its heap, and exits by what it finds", async () => {
  const module = `
    import { defineQueue } from "echomq";
    import { z } from "zod";
    export default defineQueue("mail", { jobs: { send: { data: z.object({ to: z.string() }) } } }).handlers({ send() {} });`;
  const path = join(tempFolder({ "handlers.mjs": module }, join(root, "coverage")), "handlers.mjs");
  const check = (...flags: string[]) =>
    node(64, "dist/cli/main.js", "check-replay", "mail", path, "--url", url(), ...flags);
  const queue = new echomq.Queue("mail", { connection: url() });
  onTestFinished(() => queue.close());
  await queue.add("other\u001b[2J", {});
  expect(await check()).toMatchObject({
    code: 0,
    out: expect.stringMatching(/^warning {2}other\\.* one job /),
    error: "",
  });
  expect((await check("--strict")).code).toBe(1);
  const batch = Array.from({ length: 1000 }, () => ({ name: "send", data: { text: "x".repeat(8000) } }));
  for (let round = 0; round < 10; round++) await queue.addBulk(batch);
  expect(await check()).toMatchObject({
    code: 1,
    out: expect.stringMatching(/^error {2}send {2}10000 jobs .* at to \(see JOB\w+\)\n.*10000 with invalid data/s),
    error: expect.stringMatching(/read 10,?001 jobs\n$/),
  });
});
