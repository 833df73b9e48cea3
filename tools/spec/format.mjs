/**
 * Formats generated TypeScript and sorts its imports, so that it passes the same check as hand-written files.
 *
 * All files are formatted in one run in a temporary folder, because a run per file would take seconds.
 */

import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..");

/** Returns a copy of the path-to-text map with its `.ts` files formatted. */
export function formatted(files) {
  const folder = mkdtempSync(join(tmpdir(), "echomq-format-"));
  try {
    const sources = [...files].filter(([path]) => path.endsWith(".ts"));
    for (const [path, text] of sources) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
    }
    if (sources.length > 0) format(folder);
    const result = new Map(files);
    for (const [path] of sources) result.set(path, readFileSync(join(folder, path), "utf8"));
    return result;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function format(folder) {
  const biome = join(root, "node_modules", "@biomejs", "biome", "bin", "biome");
  const args = [
    biome,
    "check",
    "--write",
    "--linter-enabled=false",
    "--vcs-enabled=false",
    `--config-path=${root}`,
    folder,
  ];
  execFileSync(process.execPath, args, { stdio: ["ignore", "ignore", "pipe"] });
}
