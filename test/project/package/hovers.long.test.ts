/** What an editor shows for the main calls, from TypeScript's language service and the built declarations. */

import { createRequire } from "node:module";
import { join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import { defineQueue, Queue, Worker } from "../../../src/index.ts";
import { installPackages } from "../../support/install-packages.ts";
import { readText, root } from "../tidy/repository.ts";

const COMPILER = join(root, "test/project/types/older-compiler");
const FILE = join(root, "hovered.mts");
const CHEAT_SHEET = "node_modules/echomq/docs/start/cheat-sheet.md";

/** The calls in the table "Other calls", each with the call to prefer. */
const DISCOURAGED = [
  ...readText("docs/guide/queues-by-name.md")
    .split("## Other calls")[1]!
    .matchAll(/^\| (`.+?) \| `(\w+)/gm),
].flatMap(([, names, preferred]) => names!.match(/\w+/g)!.map((name) => [name, preferred!] as const));

const SOURCE = `
import { defineQueue, BatchWorker, DelayedError, Queue, QueueEvents, RequeueError, typed, Worker } from "echomq";
import { z } from "zod";
const data = z.object({ tenant: z.string(), cents: z.number() });
const shop = defineQueue("shop", {
  jobs: { mail: { data: typed<{ tenant: string }>(), result: typed<string>() } },
  workflows: { order: { data, messages: { approve: typed<{ by: string }>(), reject: typed<{ why: string }>() } } },
  lane: (data) => data.tenant,
});
const queue = new Queue(shop, { });
await queue.add("order", { tenant: "acme", cents: 1 });
new Worker(shop, shop.handlers({
  mail: () => "sent",
  async order(job, { step }) {
    await step.run("charge", ({ key }) => key);
    const reply = await step.wait("review", { for: ["approve", "reject"], timeout: "3d" });
  },
}), { });
new BatchWorker(shop, () => {});
new QueueEvents(shop);
queue.add("mail", { tenant: "" }, { concurrencyKey: "" });
[queue.listJobs, queue.listIds, queue.getJobs, queue.getJobCounts];
[queue.count, queue.clean, queue.drain];
`;

type Parts = readonly { readonly text: string }[];

/** The part of the compiler's API that is used here. TypeScript 7 ships no types for it. */
interface Compiler {
  readonly sys: { readFile(path: string): string | undefined };
  readonly ScriptSnapshot: { fromString(text: string): unknown };
  convertCompilerOptionsFromJson(json: object, folder: string): { options: object };
  getDefaultLibFilePath(options: object): string;
  createLanguageService(host: object): {
    getSemanticDiagnostics(file: string): readonly { messageText: unknown }[];
    getCompletionsAtPosition(file: string, at: number, options: object): { entries: readonly { name: string }[] };
    getCompletionEntryDetails(file: string, at: number, name: string): { documentation: Parts };
    getQuickInfoAtPosition(
      file: string,
      at: number,
    ): { displayParts: Parts; documentation: Parts; tags?: readonly { name: string; text?: Parts }[] };
  };
}

const emptyShop = defineQueue("shop", { jobs: { mail: {} } });

let service: ReturnType<Compiler["createLanguageService"]>;

beforeAll(() => {
  installPackages(COMPILER);
  const ts = createRequire(join(COMPILER, "package.json"))("typescript") as Compiler;
  const settings = { target: "es2023", module: "nodenext", strict: true, skipLibCheck: true, types: ["node"] };
  const read = (path: string) => (path === FILE ? SOURCE : ts.sys.readFile(path));
  service = ts.createLanguageService({
    ...ts.sys,
    useCaseSensitiveFileNames: () => true,
    getCurrentDirectory: () => root,
    getCompilationSettings: () => ts.convertCompilerOptionsFromJson(settings, root).options,
    getDefaultLibFileName: (options: object) => ts.getDefaultLibFilePath(options),
    getScriptFileNames: () => [FILE],
    getScriptVersion: () => "1",
    getScriptSnapshot: (path: string) => ts.ScriptSnapshot.fromString(read(path) ?? ""),
  });
}, 300_000);

const textOf = (parts: Parts = []) =>
  parts
    .map(({ text }) => text)
    .join("")
    .replaceAll(/\s+/g, " ");

/** The hover on the last name in `code`, where that first occurs. */
function hover(code: string) {
  const at = new RegExp(`${RegExp.escape(code)}(?!\\w)`).exec(SOURCE)!.index + code.search(/\w+\W*$/);
  const { displayParts, documentation, tags = [] } = service.getQuickInfoAtPosition(FILE, at);
  const examples = tags.filter(({ name }) => name === "example").map(({ text }) => textOf(text));
  return { type: textOf(displayParts), text: textOf(documentation), examples };
}

it("the hovered program compiles", () => {
  expect(service.getSemanticDiagnostics(FILE).map(({ messageText }) => messageText)).toEqual([]);
});

// The compiler prints the user's own types twice for `defineQueue`, and three times for `add`.
it.each([
  ["= defineQueue", 625],
  ["const shop", 450],
  ["queue.add", 490],
  ["step.run", 270],
  ["const reply", 200],
])("the hover on %s shows no internal tag, and a type of under %i characters", (code, length) => {
  const { type, text } = hover(code);
  expect(type + text).not.toMatch(/Tag<|MessagesOf|ifDead|See \{@link/);
  expect(type.length).toBeLessThan(length);
  expect(text.length).toBeLessThan(250);
});

it.each(["new Queue", "new Worker", "new BatchWorker", "new QueueEvents"])(
  "%s and its class say what they are, and their examples use a definition",
  (code) => {
    for (const { text, examples } of [hover(code), hover(`, ${code.slice("new ".length)}`)]) {
      expect(text).toMatch(/queue|worker/);
      expect(examples).not.toEqual([]);
      for (const example of examples) expect(example).toMatch(new RegExp(`${code}\\(\\w`));
    }
  },
);

it.each(["= defineQueue", "new Queue", "new Worker"])("the hover on %s names the cheat sheet", (code) => {
  expect(hover(code).text).toContain(CHEAT_SHEET);
});

it.each(DISCOURAGED)("the hover on %s starts with the call to prefer, %s", (name, preferred) => {
  expect(hover(name).text).toMatch(new RegExp(`^Prefer \`${preferred}`));
});

it.each([
  ["new Queue(shop, { ", (options: object) => new Queue(emptyShop, options)],
  ["}), { ", (options: object) => new Worker(emptyShop, emptyShop.handlers({ mail() {} }), options)],
])("each option in %s} that throws beside a definition says so", (code, open) => {
  const at = SOURCE.indexOf(code) + code.length;
  const names = service.getCompletionsAtPosition(FILE, at, {}).entries.map(({ name }) => name);
  const isOwned = (name: string) => {
    try {
      void open({ connection: "memory:", [name]: {} }).close();
    } catch (error) {
      return String(error).includes(`decides ${name}.`);
    }
    return false;
  };
  const saysSo = (name: string) =>
    textOf(service.getCompletionEntryDetails(FILE, at, name).documentation).includes("Throws beside a definition");
  expect(names.filter(isOwned)).toContain("codec");
  expect(names.filter(saysSo)).toEqual(names.filter(isOwned));
});
