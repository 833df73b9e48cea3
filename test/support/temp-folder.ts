/** A temporary folder that is deleted when the test ends. */

import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";

/** Creates a folder in `parent` with the given files, by relative path. Returns its real path. */
export function tempFolder(files: Readonly<Record<string, string>> = {}, parent = tmpdir()): string {
  const folder = realpathSync(mkdtempSync(join(parent, "echomq-")));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  return folder;
}
