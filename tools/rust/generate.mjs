/**
 * Generates the native module's operations from `src/transition/`, one Rust file per source file. Needs no cargo.
 *
 * The files are not committed. Unchanged ones are left alone, so that cargo does not rebuild them.
 */

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { readCommands } from "../spec/read-spec.ts";
import { revisionIn } from "../spec/revision.mjs";
import { analyse } from "./analysis.mjs";
import { commandTable } from "./command-table.mjs";
import { ModuleWriter } from "./module.mjs";
import { moduleFile } from "./names.mjs";
import { moduleTree } from "./tree.mjs";

const root = join(dirname(fileURLToPath(import.meta.url)), "../..");
const crate = join(root, "native/trafikey/src/generated");

/** Every generated file, by its path below `native/trafikey/src/generated`. */
export function generated() {
  const specs = readCommands();
  const analysis = analyse(root, specs);
  const files = new Map();
  for (const [path, source] of analysis.sources) {
    files.set(moduleFile(path), new ModuleWriter(analysis, source, path).module());
  }
  for (const [path, text] of moduleTree([...files.keys()])) files.set(path, text);
  files.set("commands.rs", commandTable(specs, revisionIn(join(root, "lua"))));
  return files;
}

function read(path) {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/** Files in the generated folder that no longer have a source. */
function strays(files) {
  try {
    return readdirSync(crate, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => relative(crate, join(entry.parentPath, entry.name)))
      .filter((path) => !files.has(path));
  } catch {
    return [];
  }
}

function main() {
  const files = generated();
  for (const [path, text] of files) {
    if (read(join(crate, path)) === text) continue;
    mkdirSync(dirname(join(crate, path)), { recursive: true });
    writeFileSync(join(crate, path), text);
  }
  for (const path of strays(files)) rmSync(join(crate, path));
}

if (process.argv[1] === fileURLToPath(import.meta.url)) main();
