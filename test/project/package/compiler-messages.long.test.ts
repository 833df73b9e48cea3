/** Ordinary mistakes with a queue definition get short compiler messages, from the oldest and the newest TypeScript. */

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { installPackages } from "../../support/install-packages.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { root } from "../tidy/repository.ts";

const OLDER = join(root, "test/project/types/older-compiler");

const PRELUDE = `
import { defineQueue, type Middleware, Queue, typed, Worker } from "echomq";
import { z } from "zod";
export const mail = defineQueue("mail", { jobs: { send: { data: z.object({ to: z.string() }) }, tick: {} } });
export const billing = defineQueue("billing", { workflows: { trial: { result: typed<"paid">(), messages: { paid: z.object({ cents: z.number() }) } } } });
export const mails = new Queue(mail);
export const handlers = billing.handlers({ trial: async () => "paid" });
const byName = new Queue<{ send: { to: string }; tick: { n?: number } }>("mail");
const withTenant: Middleware<{ tenant: string }, { tenantId: string }> = (_job, _context, next) => next({ tenant: "" });`;

const inWorkflow = (code: string) => `billing.handlers({ async trial(_job, { step }) { ${code}; return "paid"; } });`;

/** Each mistake, what its message must say, and how many lines that may have. */
const MISTAKES: readonly (readonly [code: string, text: string, lines: number])[] = [
  ['mails.add("sned", { to: "" });', '"sned"', 1],
  ['mails.add("send", {});', "'to' is missing", 2],
  ['mails.add("send");', "Expected 2-3 arguments", 1],
  ['mails.add("send", { to: "" }, { delay: "3 dayz" });', '"3 dayz"', 1],
  ['byName.add("send", { to: 1 });', "'number' is not assignable to type 'string'", 1],
  ['byName.add("tick", {}, { dely: 1 });', "Did you mean to write 'delay'", 1],
  ['new Queue(billing).send("id", "payed", { cents: 1 });', '"payed"', 7],
  ["new Queue<{ send: { n: number } }>(mail);", "'n' is missing", 4],
  ["new Worker(mail, { send: (job) => job.data.too });", "'too' does not exist", 1],
  ["new Worker(mail, handlers);", "trial", 3],
  ["mail.handlers({ send() {} });", "'tick' is missing", 2],
  ["mail.handlers({ send: (_job, { step }) => step, tick() {} });", "'step' does not exist", 1],
  ["mail.handlers({ send: (_job, { tenant }) => tenant, tick() {} });", "'tenant' does not exist", 1],
  ["mail.handlers({ send() {}, tick() {} }, { use: [withTenant] });", "tenantId", 3],
  ['billing.handlers({ trial: async () => "done" as const });', '"done"', 2],
  ["export const forgets: Middleware = async () => {};", "RunEnd", 3],
  ['defineQueue("a", { jobs: { a: { data: z.object({ at: z.date() }) } } });', "it has a Date", 2],
  [
    'defineQueue("a", { jobs: { a: { data: z.string(), attempts: 3 } } });',
    "a job takes data, result, progress and opts",
    2,
  ],
  [
    'defineQueue("a", { jobs: { a: { data: z.object({ n: z.number() }) } }, lane: (data) => data.t });',
    "'t' does not exist",
    1,
  ],
  [inWorkflow('await step.wait("w", { for: "payed" })'), '"payed"', 1],
  [
    'defineQueue("a", { workflows: { a: {} } }).handlers({ a: (_job, { step }) => step.wait("paid") });',
    "declares no messages",
    1,
  ],
  [inWorkflow('await step.call("c", mail.job("send", { to: 1 }))'), "'number' is not assignable to type 'string'", 1],
  [inWorkflow('await step.run("r", () => new Date())'), "a Date becomes a string", 2],
  [
    inWorkflow('await step.run("r", () => ({}) as { [Symbol.toStringTag]: "Temporal.Instant"; ns: bigint })'),
    "a Temporal value becomes a string",
    2,
  ],
  [inWorkflow('await step.run("r", () => mails)'), "use plain data", 2],
];

/** Runs a compiler on one file, and returns its output. Declarations are on, so exported types must have names. */
function compile(compiler: string, source: string, ...flags: string[]): string {
  const compilerOptions = {
    target: "es2023",
    module: "nodenext",
    strict: true,
    skipLibCheck: true,
    declaration: true,
    types: ["node"],
    rootDir: ".",
    outDir: "out",
  };
  const files = { "main.mts": source, "tsconfig.json": JSON.stringify({ compilerOptions, files: ["main.mts"] }) };
  const folder = tempFolder(files, join(root, "coverage"));
  const args = [join(compiler, "node_modules/typescript/bin/tsc"), "-p", ".", "--pretty", "false", ...flags];
  return spawnSync(process.execPath, args, { cwd: folder, encoding: "utf8" }).stdout;
}

beforeAll(() => installPackages(OLDER), 300_000);

describe.each([
  ["TypeScript 5.9", OLDER],
  ["TypeScript 7", root],
])("%s", (_, compiler) => {
  it("names each mistake in a few lines", () => {
    const output = compile(compiler, [PRELUDE, ...MISTAKES.map(([code]) => code)].join("\n"));
    const first = PRELUDE.split("\n").length + 1;
    const messages = output.trimEnd().split(/\n(?=\S)/);
    expect(messages.map((message) => Number(/\((\d+),/.exec(message)?.[1]) - first)).toEqual([...MISTAKES.keys()]);
    const unclear = messages.filter((message, at) => {
      const [, text, lines] = MISTAKES[at]!;
      return !message.includes(text) || message.split("\n").length > lines;
    });
    expect(unclear).toEqual([]);
  });

  it("emits the declarations of everything that a definition types", () => {
    const source = `
      import { defineQueue, Queue, QueueEvents, typed, Worker } from "echomq";
      import { z } from "zod";
      const result = z.object({ log: z.array(z.object({ at: z.coerce.date() })) });
      const job = { data: z.looseObject({ id: z.string() }), result, progress: typed<number>() };
      export const all = defineQueue("all", { jobs: { a: job, none: {} }, workflows: { b: { ...job, messages: { go: z.number() }, replies: { go: z.number() } } } });
      export const handlers = all.handlers({ a: () => ({ log: [] }), none() {}, b: async () => ({ log: [] }) });
      export const queue = new Queue(all);
      export const others = [new Worker(all, handlers), new QueueEvents(all), all.job("a", { id: "" })] as const;
      export const calls = [queue.add("b", { id: "" }), queue.getJob(""), queue.addAndWait("a", { id: "" }), queue.send("", "go", 1), queue.ask("", "go", 1)] as const;`;
    const emitted = compile(compiler, source, "--listEmittedFiles");
    expect(emitted).not.toContain("error");
    // Inside this repository, the compiler writes the path of a type that the package does not export.
    expect(readFileSync(/TSFILE: +(.*\.d\.mts)/.exec(emitted)?.[1] ?? "", "utf8").match(/dist\/.{80}/g)).toBeNull();
  });

  it("needs a bounded amount of work for each job of a large definition", () => {
    const names = Array.from({ length: 100 }, (_, at) => `job${at}`);
    const each = (line: (name: string) => string) => names.map(line).join("\n");
    const source = `
      import { defineQueue, Queue, typed, Worker } from "echomq";
      const all = defineQueue("all", { lane: (data) => data.tenantId, jobs: {
        ${each((name) => `${name}: { data: typed<{ tenantId: string; ${name}: number }>(), result: typed<number>() },`)}
      } });
      new Worker(all, all.handlers({ ${each((name) => `${name}: (job) => job.data.${name},`)} }));
      const queue = new Queue(all);
      ${each((name) => `await queue.add("${name}", { tenantId: "", ${name}: 1 });`)}`;
    const output = compile(compiler, source, "--extendedDiagnostics");
    expect(output).not.toContain("error");
    // Work that grew with the square of the number of jobs would be far above this.
    expect(Number(/Instantiations:\s+(\d+)/.exec(output)?.[1])).toBeLessThan(200_000);
  });
});
