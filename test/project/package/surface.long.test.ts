/**
 * Compares the name and kind of every export with the committed list.
 *
 * A removed or changed name breaks users' programs, and an accidental one must be supported for ever. After an intended
 * change, update the list with `npx vitest run test/project/package/surface.long.test.ts -u`.
 */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseSync } from "vite";
import { expect, it } from "vitest";
import { ENTRY_POINTS } from "../../../tools/package/entry-points.ts";
import { root } from "../tidy/repository.ts";

const entries = [...ENTRY_POINTS].map(([name, module]) => [name, `dist/esm/${module}`] as const);

/** Every name that the declarations export, types included. */
function declaredNames(path: string): string[] {
  const declarations = join(root, path.replace(/js$/, "d.ts"));
  const { module } = parseSync(declarations, readFileSync(declarations, "utf8"));
  return module.staticExports.flatMap(({ entries: all }) => all.map(({ exportName }) => exportName.name ?? "*"));
}

function kindOf(value: unknown): string {
  if (typeof value !== "function") return value === null || typeof value !== "object" ? typeof value : "object";
  return /^class\b/.test(Function.prototype.toString.call(value)) ? "class" : "function";
}

it("the public exports match public-surface.txt", { timeout: 120_000 }, async () => {
  const lines: string[] = [];
  for (const [entry, path] of entries) {
    const values = (await import(pathToFileURL(join(root, path)).href)) as Record<string, unknown>;
    const names = [...new Set([...declaredNames(path), ...Object.keys(values)])].sort();
    for (const name of names) lines.push(`${entry} ${name}: ${name in values ? kindOf(values[name]) : "type"}`);
  }
  await expect(`${lines.join("\n")}\n`).toMatchFileSnapshot("public-surface.txt");
});

it("declarations and runtime exports have the same names", { timeout: 120_000 }, async () => {
  for (const [, path] of entries) {
    const values = (await import(pathToFileURL(join(root, path)).href)) as Record<string, unknown>;
    expect(declaredNames(path)).toEqual(expect.arrayContaining(Object.keys(values)));
    expect(declaredNames(path)).not.toContain("*");
  }
});
