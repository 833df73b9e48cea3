/** The code samples of all pages, and how to run one against the built package. */

import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { transformWithOxc } from "vite";
import { expect } from "vitest";
import { ENTRY_POINTS } from "../../../tools/package/entry-points.ts";
import { uniqueFolder } from "../../support/temp-folder.ts";
import { root, trackedFiles } from "../tidy/repository.ts";
import { type Block, blocksOf } from "./page.ts";

/** The API reference shows signatures, which are not programs. */
export const pages = trackedFiles().filter((path) => path.endsWith(".md") && !path.startsWith("docs/reference/api/"));
export const blocks = pages.flatMap(blocksOf);
const run = promisify(execFile);

/** It is below the installed packages, and git ignores it. */
export const CACHE = join(root, "node_modules", ".cache", "echomq-pages");

/** The built file of an entry point, as a URL. */
export function builtUrl(name: string): string {
  return pathToFileURL(join(root, "dist/esm", ENTRY_POINTS.get(name)!)).href;
}

/** Longest time of one block; a database in process takes seconds to begin, and more where all cores are taken. */
export const BLOCK_MS_MAX = 120_000;

/** The pages with a sample in which an attempt fails, and the lines that its worker logs about that. */
const FAILS_ON_PURPOSE = new Set([
  "docs/guide/lanes.md",
  "docs/guide/retries-and-timeouts.md",
  "docs/guide/steps.md",
  "docs/guide/undo.md",
  "docs/recipes/webhooks.md",
]);
const FAILURE_LINE = /^echomq warn: .*(?:, attempt \d+, and will| failed in the last minute; ).*\n/gm;

export function fileOf({ page, line }: Block): string {
  return `${page.replaceAll(/[/.]/g, "-")}-${line}`;
}

/** Runs a sample with this `ECHOMQ_URL`. It must print the documented output, and exit. */
export async function expectOutput(block: Block, { url, folder }: { url: string; folder: string }): Promise<void> {
  const file = join(folder, `${fileOf(block)}.mjs`);
  writeFileSync(file, await program(block));
  const history = `sqlite:${join(uniqueFolder(folder), "history.db")}`;
  const env = { ...process.env, ECHOMQ_URL: url, ECHOMQ_HISTORY: history, NODE_OPTIONS: "", NODE_ENV: "test" };
  const { stdout, stderr } = await run(process.execPath, [file], { timeout: BLOCK_MS_MAX, env, cwd: folder });
  expect(FAILS_ON_PURPOSE.has(block.page) ? stderr.replace(FAILURE_LINE, "") : stderr).toBe("");
  expect(stdout.trimEnd().split("\n")).toEqual(block.output.length === 0 ? [""] : block.output);
}

/** The block as plain JavaScript whose imports of the package lead to the built files. */
async function program(block: Block): Promise<string> {
  const { code } = await transformWithOxc(block.module, "block.ts", { sourcemap: false });
  return code.replaceAll(/ from "(echomq[^"]*)"/g, (whole, name: string) =>
    ENTRY_POINTS.has(name) ? ` from "${builtUrl(name)}"` : whole,
  );
}
