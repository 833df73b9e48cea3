/** What a `file:` store syncs on the real file system, seen by spying on `node:fs`. */

import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { openFileEngine } from "../../../../src/runtime/platform/node-file-engine.ts";
import { nodeFileLayer } from "../../../../src/runtime/platform/node-file-layer.ts";
import { tempFolder } from "../../../support/temp-folder.ts";

/** Returns the inodes that are synced from now on. */
function recordSyncs(name: "fsyncSync" | "fdatasyncSync"): number[] {
  const inodes: number[] = [];
  const spy = vi.spyOn(fs, name).mockImplementation((fd) => void inodes.push(fs.fstatSync(fd).ino));
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return inodes;
}

it("syncs the parent of each folder that it creates", () => {
  const top = tempFolder();
  const synced = recordSyncs("fsyncSync");
  for (let times = 0; times < 2; times++) nodeFileLayer().makeFolder(join(top, "data/jobs"));
  expect(synced).toEqual([top, join(top, "data")].map((path) => fs.statSync(path).ino));
});

it.each([
  ["everysec", 1],
  ["no", 0],
] as const)("with fsync %s, a store that is left open syncs %i times at exit", async (fsync, times) => {
  const folder = tempFolder();
  const others = process.listeners("exit");
  const own = () => process.listeners("exit").filter((listener) => !others.includes(listener));
  const engine = await openFileEngine({ ports: createTestPorts(), folder, fsync });
  await engine.command(["SET", "last", "write"]);
  const synced = recordSyncs("fdatasyncSync");
  // The second call finds nothing left to sync.
  for (const listener of [...own(), ...own()]) listener(0);
  const journal = fs.readdirSync(folder).find((name) => name.startsWith("journal"))!;
  expect(synced).toEqual(Array(times).fill(fs.statSync(join(folder, journal)).ino));
  await engine.close();
  expect(own()).toEqual([]);
});
