/**
 * Lists and reads the repository's files for the tidy tests, and locates matches.
 *
 * The rules apply to what is or will be committed, so untracked files are included unless git ignores them.
 */

import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { unignoredFiles } from "./unignored-files.ts";

export const root = fileURLToPath(new URL("../../..", import.meta.url));

/** Paths relative to the root, in order. */
export function trackedFiles(): string[] {
  if (!existsSync(join(root, ".git"))) return unignoredFiles(root).sort();
  const args = ["ls-files", "--cached", "--others", "--exclude-standard", "-z"];
  const paths = execFileSync("git", args, { cwd: root, encoding: "utf8", maxBuffer: 1 << 26 }).split("\0");
  return [...new Set(paths)].filter((path) => path !== "" && existsSync(join(root, path))).sort();
}

export function readText(path: string): string {
  return readFileSync(join(root, path), "utf8");
}

export function readJson(path: string): unknown {
  return JSON.parse(readText(path));
}

/** Whether a file holds text: no NUL in its first kilobytes. */
export function isText(path: string): boolean {
  return !readFileSync(join(root, path)).subarray(0, 8192).includes(0);
}

/** Every match of a pattern as `path:line: hit`, which is what a failing rule shows. */
export function hits(path: string, text: string, pattern: RegExp): string[] {
  const global = new RegExp(pattern.source, pattern.flags.includes("g") ? pattern.flags : `${pattern.flags}g`);
  return [...text.matchAll(global)].map((match) => `${path}:${lineAt(text, match.index)}: ${match[0].trim()}`);
}

/** Returns the 1-based line number of an offset. */
export function lineAt(text: string, offset: number): number {
  let line = 1;
  for (let at = text.indexOf("\n"); at >= 0 && at < offset; at = text.indexOf("\n", at + 1)) line++;
  return line;
}
