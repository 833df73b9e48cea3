/** Imports the program of a recipe, so that its tests run the code that readers copy. */

import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { tempFolder } from "../../support/temp-folder.ts";
import { root } from "../tidy/repository.ts";
import { blocksOf } from "./page.ts";

const SOURCES: Readonly<Record<string, string>> = {
  echomq: "src/index.ts",
  "echomq/codec": "src/integrations/codec/index.ts",
};

/** The part of a program that a test needs. */
export interface RecipePart {
  /** The text at which to cut the program off. */
  readonly before: string;
  /** The definitions to export. */
  readonly names: readonly string[];
}

/** Runs the first code block of `docs/recipes/<name>.md`, or a part of it, against the sources. */
export async function loadRecipe<Exports>(name: string, part?: RecipePart): Promise<Exports> {
  const { code } = blocksOf(`docs/recipes/${name}.md`)[0]!;
  const text = part === undefined ? code : `${code.split(part.before)[0]}\nexport { ${part.names.join(", ")} };`;
  const pathOf = (from: string) =>
    from in SOURCES ? join(root, SOURCES[from]!) : createRequire(import.meta.url).resolve(from);
  return await importText(text.replaceAll(/(?<= from ")[^"]+/g, (from) => pathOf(from)));
}

/**
 * Runs a page's code with `scope` in place of its imports, and returns the definitions in `names`. Each call runs it
 * anew, like another process.
 */
export async function runInScope<Exports>(code: string, scope: object, names: readonly string[]): Promise<Exports> {
  const body = `${code.replaceAll(/^import .*\n/gm, "")}\nreturn { ${names.join(", ")} };`;
  const text = `export const run = async ({ ${Object.keys(scope).join(", ")} }) => {\n${body}\n};`;
  const { run } = await importText<{ run: (scope: object) => Promise<Exports> }>(text);
  return await run(scope);
}

async function importText<Exports>(text: string): Promise<Exports> {
  const file = join(tempFolder(), "recipe.mts");
  writeFileSync(file, text);
  return (await import(file)) as Exports;
}
