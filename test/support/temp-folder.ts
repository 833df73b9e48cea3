/**
 * Temporary folders that are deleted when their test or suite ends. Fixtures with a lifetime of their own, such as
 * servers, create and delete their folders themselves.
 */

import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, onTestFinished } from "vitest";

/** Creates a folder in `parent` with the given files, by relative path. Returns its real path. */
export function tempFolder(files: Readonly<Record<string, string>> = {}, parent = tmpdir()): string {
  const folder = uniqueFolder(parent);
  onTestFinished(() => remove(folder));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  return folder;
}

/** Creates a folder for the enclosing suite or file. Call it before other hooks, so that it is deleted after them. */
export function suiteFolder(parent = tmpdir()): string {
  const folder = uniqueFolder(parent);
  afterAll(() => remove(folder));
  return folder;
}

/** Creates a folder that lasts as long as `parent`, which is created if necessary. Returns its real path. */
export function uniqueFolder(parent: string): string {
  mkdirSync(parent, { recursive: true });
  return realpathSync(mkdtempSync(join(parent, "echomq-")));
}

function remove(folder: string): void {
  rmSync(folder, { recursive: true, force: true });
}
