/**
 * The pages' code samples compile, and the runnable ones run on the built package's embedded engine.
 */

import { execFile, execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { transformWithOxc } from "vite";
import { describe, expect, it } from "vitest";
import { useServer } from "../../support/server/use-server.ts";
import { suiteFolder, uniqueFolder } from "../../support/temp-folder.ts";
import { readJson, readText, root, trackedFiles } from "../tidy/repository.ts";
import { type Block, blocksOf } from "./page.ts";

/** The API reference shows signatures, which are not programs. */
const pages = trackedFiles().filter((path) => path.endsWith(".md") && !path.startsWith("docs/reference/api/"));
const blocks = pages.flatMap(blocksOf);
const run = promisify(execFile);

/** It is below the installed packages, and git ignores it. */
const CACHE = join(root, "node_modules", ".cache", "echomq-pages");

const { exports } = readJson("package.json") as { exports: Record<string, { default?: string }> };
const entries = Object.entries(exports).flatMap(([name, { default: path }]) => (path ? [[name, path] as const] : []));

/** Longest time of one block; a database in process takes seconds to begin, and more where all cores are taken. */
const BLOCK_MS_MAX = 120_000;

const folder = suiteFolder(CACHE);

function fileOf({ page, line }: Block): string {
  return `${page.replaceAll(/[/.]/g, "-")}-${line}`;
}

/** The compiler's settings: those of the tests, with the package's names leading to what was built. */
function config(): object {
  const declarations = (path: string) => join(root, path.replace(/esm\/(.+)\.js$/, "$1.d.ts"));
  return {
    extends: join(root, "test", "tsconfig.json"),
    compilerOptions: {
      rootDir: root,
      // An example declares what a reader's program would use.
      noUnusedLocals: false,
      noUnusedParameters: false,
      typeRoots: [join(root, "node_modules", "@types")],
      paths: Object.fromEntries(entries.map(([name, path]) => [name.replace(".", "echomq"), [declarations(path)]])),
    },
    include: ["*.mts"],
    references: [],
  };
}

/** The block as plain JavaScript whose imports of the package lead to the built files. */
async function program(block: Block): Promise<string> {
  const { code } = await transformWithOxc(block.module, "block.ts", { sourcemap: false });
  const built = new Map(entries.map(([name, path]) => [name.replace(".", "echomq"), join(root, path)]));
  return code.replaceAll(/ from "(echomq[^"]*)"/g, (whole, name: string) => {
    const path = built.get(name);
    return path === undefined ? whole : ` from "${pathToFileURL(path).href}"`;
  });
}

/** Compiles modules by file name, and returns the compiler's errors. */
function compilerErrors(project: string, modules: readonly (readonly [name: string, code: string])[]): string {
  for (const [name, code] of modules) writeFileSync(join(project, `${name}.mts`), code);
  writeFileSync(join(project, "tsconfig.json"), JSON.stringify(config()));
  const tsc = join(root, "node_modules", "typescript", "bin", "tsc");
  try {
    return execFileSync(process.execPath, [tsc, "--noEmit", "-p", project, "--pretty", "false"], { encoding: "utf8" });
  } catch (error) {
    return String((error as { stdout?: string }).stdout ?? error);
  }
}

it("TypeScript samples compile", { timeout: 120_000 }, () => {
  const modules = blocks.map((block) => [fileOf(block), block.module] as const);
  expect(compilerErrors(folder, modules)).toBe("");
});

it("the page on typed workflows shows the compiler's real error", { timeout: 120_000 }, () => {
  const page = "docs/reference/tables/typed-workflows.md";
  const directive = "// @ts-expect-error";
  const sample = blocksOf(page).find(({ code }) => code.includes(directive));
  const errors = compilerErrors(uniqueFolder(folder), [["mistake", sample!.module.replace(directive, "")]]);
  const shown = /^```text\n(error TS[^`]*)```$/m.exec(readText(page));
  expect(errors.replace(/^.*mistake\.mts\(\d+,\d+\): /, "")).toBe(shown![1]);
});

/** The pages with a sample in which an attempt fails, and the lines that its worker logs about that. */
const FAILS_ON_PURPOSE = new Set([
  "docs/guide/retries-and-backoff.md",
  "docs/guide/steps.md",
  "docs/guide/undo.md",
  "docs/recipes/ordered-events.md",
  "docs/recipes/webhooks.md",
]);
const FAILURE_LINE = /^echomq warn: .*(?:, attempt \d+, and will| failed in the last minute; ).*\n/gm;

describe("a runnable sample", () => {
  const marked = blocks.filter(({ isRun }) => isRun);
  const named = marked.map((block) => [`${block.page}:${block.line}`, block] as const);
  const server = useServer({ tcp: true });
  /** A database of its own for each, since they run at the same time and the queues of a page have the same names. */
  const urlOf = (block: Block) => `${server().url}/${marked.filter((each) => each.needsServer).indexOf(block)}`;

  it.concurrent.each(named)(
    "%s prints the documented output and exits",
    { timeout: 2 * BLOCK_MS_MAX },
    async (_, block) => {
      const file = join(folder, `${fileOf(block)}.mjs`);
      writeFileSync(file, await program(block));
      // The README is read before any page that mentions the variable, so its samples must name their store.
      const standIn = block.page === "README.md" ? "" : "memory:";
      const url = block.needsServer ? urlOf(block) : standIn;
      const env = { ...process.env, ECHOMQ_URL: url, NODE_OPTIONS: "", NODE_ENV: "test" };
      const { stdout, stderr } = await run(process.execPath, [file], { timeout: BLOCK_MS_MAX, env, cwd: folder });
      expect(FAILS_ON_PURPOSE.has(block.page) ? stderr.replace(FAILURE_LINE, "") : stderr).toBe("");
      expect(stdout.trimEnd().split("\n")).toEqual(block.output.length === 0 ? [""] : block.output);
    },
  );

  it("exists on every guide page", () => {
    const withRun = new Set(marked.map(({ page }) => page));
    const guide = pages.filter((page) => /^docs\/guide\/(?!README)/.test(page));
    expect(guide.filter((page) => !withRun.has(page))).toEqual([]);
  });
});

describe("pages", () => {
  const written = pages.filter((page) => /^docs\/(?:start|guide|operate)\//.test(page));

  it("have lines of at most 120 columns, except in tables and commands", () => {
    const long = written.flatMap((page) => {
      const text = readText(page).replaceAll(/^```(?!ts\b).*\n[\s\S]*?^```$/gm, (fence) => fence.replaceAll(/./g, ""));
      const lines = text.split("\n");
      return lines.flatMap((line, at) => (line.length > 120 && !line.startsWith("|") ? [`${page}:${at + 1}`] : []));
    });
    expect(long).toEqual([]);
  });
});
