/** Lets a build write a folder with large values. New in 0.10.0. */

import { copyFileSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { type Build, run } from "../release.ts";
import { PATIENCE, tempFolder } from "../resources.ts";
import { forceSnapshot } from "../stores.ts";
import { type Ending, type Half, valuesOf } from "./values.ts";

/**
 * Returns a temporary folder as its last owner left it. Copies its snapshot and journal to `target`, without the lock,
 * which names this machine.
 */
export async function recordLargeValues(build: Build, ending: Ending, target: string): Promise<string> {
  const folder = tempFolder();
  await writeHalf(build, folder, "snapshot", "closed");
  await forceSnapshot(build, folder);
  const lastOwner = writeHalf(build, folder, "journal", ending);
  if (ending === "killed") await expect(lastOwner).rejects.toMatchObject({ signal: "SIGKILL" });
  else await lastOwner;
  copyDataFiles(folder, target);
  return folder;
}

/** Names a folder's snapshots and journals. */
export function dataFilesIn(folder: string): string[] {
  return readdirSync(folder).filter((name) => /^(?:snapshot|journal)-/.test(name));
}

/** Replaces `target` with a copy of the folder that has no lock. */
export function copyDataFiles(folder: string, target: string): void {
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target, { recursive: true });
  for (const name of dataFilesIn(folder)) copyFileSync(join(folder, name), join(target, name));
}

async function writeHalf(build: Build, folder: string, half: Half, ending: Ending): Promise<void> {
  const options = { cwd: build.folder, timeout: PATIENCE.timeout };
  const writer = run(process.execPath, [join(import.meta.dirname, "writer.mjs")], options);
  writer.child.stdin?.end(JSON.stringify({ connection: `file:${folder}`, half, ending, values: valuesOf(half) }));
  await writer;
}
