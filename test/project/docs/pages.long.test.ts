/**
 * The pages' code samples compile, and the runnable ones run on the built package's embedded engine.
 */

import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { ENTRY_POINTS } from "../../../tools/package/entry-points.ts";
import { useServer } from "../../support/server/use-server.ts";
import { suiteFolder, uniqueFolder } from "../../support/temp-folder.ts";
import { readText, root } from "../tidy/repository.ts";
import { type Block, blocksOf } from "./page.ts";
import { BLOCK_MS_MAX, blocks, CACHE, expectOutput, fileOf, pages } from "./samples.ts";

const folder = suiteFolder(CACHE);

/** The compiler's settings: those of the tests, with the package's names leading to what was built. */
function config(): object {
  const declarations = (module: string) => join(root, "dist", module.replace(/js$/, "d.ts"));
  return {
    extends: join(root, "test", "tsconfig.json"),
    compilerOptions: {
      rootDir: root,
      // An example declares what a reader's program would use.
      noUnusedLocals: false,
      noUnusedParameters: false,
      typeRoots: [join(root, "node_modules", "@types")],
      paths: Object.fromEntries([...ENTRY_POINTS].map(([name, module]) => [name, [declarations(module)]])),
    },
    include: ["*.mts"],
    references: [],
  };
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

it("the page on definitions shows the compiler's real error", { timeout: 120_000 }, () => {
  const page = "docs/guide/definitions.md";
  const directive = "// @ts-expect-error";
  const sample = blocksOf(page).find(({ code }) => code.includes(directive));
  const errors = compilerErrors(uniqueFolder(folder), [["mistake", sample!.module.replace(directive, "")]]);
  const shown = /^```text\n(error TS[^`]*)```$/m.exec(readText(page));
  expect(errors.replace(/^.*mistake\.mts\(\d+,\d+\): /, "")).toBe(shown![1]);
});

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
      // The README is read before any page that mentions the variable, so its samples must name their store.
      const standIn = block.page === "README.md" ? "" : "memory:";
      const url = block.needsServer ? urlOf(block) : standIn;
      await expectOutput(block, { url, folder });
    },
  );

  it("exists on every guide page", () => {
    const withRun = new Set(marked.map(({ page }) => page));
    const guide = pages.filter((page) => page.startsWith("docs/guide/"));
    expect(guide.filter((page) => !withRun.has(page))).toEqual([]);
  });
});

describe("pages", () => {
  const written = pages.filter((page) => /^docs\/(?:start|guide|recipes|operate)\//.test(page));

  it("have lines of at most 120 columns, except in tables and commands", () => {
    const long = written.flatMap((page) => {
      const text = readText(page).replaceAll(/^```(?!ts\b).*\n[\s\S]*?^```$/gm, (fence) => fence.replaceAll(/./g, ""));
      const lines = text.split("\n");
      return lines.flatMap((line, at) => (line.length > 120 && !line.startsWith("|") ? [`${page}:${at + 1}`] : []));
    });
    expect(long).toEqual([]);
  });
});
