/** Fills real heaps. The application stays up, and after a restart the same heap runs every job that was stored. */

import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it, vi } from "vitest";
import { tempFolder } from "../../support/temp-folder.ts";

vi.setConfig({ testTimeout: 300_000 });

const CHILD = fileURLToPath(new URL("heap-child.mjs", import.meta.url));
const MIB = 2 ** 20;

const limitOf = (heap: number) => Math.floor((heap - 20) * MIB * 0.7);

async function run(heap: number, ...args: string[]) {
  const flags = [`--max-old-space-size=${heap}`, "--expose-gc"];
  // The command line overrides this, so the limit must not follow it.
  const env = { ...process.env, NODE_OPTIONS: "--max-old-space-size=2048" };
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [...flags, CHILD, ...args], { env });
  return { ...(JSON.parse(stdout) as { added: number; heapUsed: number; usedBytes: number }), log: stderr };
}

it.each([
  { heap: 256, kind: "tiny", folders: 1 },
  { heap: 256, kind: "lanes", folders: 1 },
  { heap: 256, kind: "small", folders: 1 },
  { heap: 256, kind: "mixed", folders: 1 },
  { heap: 256, kind: "ordinary", folders: 2 },
  { heap: 512, kind: "ordinary", folders: 1 },
])("survives $kind jobs in $folders folder(s) and a heap of $heap MB", async ({ heap, kind, folders }) => {
  const connections = Array.from({ length: folders }, () => `file:${tempFolder()}`);
  const filled = await run(heap, "fill", kind, ...connections);
  expect(filled).toMatchObject({ code: "out_of_memory", maxBytes: limitOf(heap) });
  // The estimate neither wastes the heap nor uses up the application's part.
  expect(filled.heapUsed / MIB / heap).toBeGreaterThan(0.5);
  expect(filled.heapUsed / MIB / heap).toBeLessThan(0.85);
  expect(await run(heap, "drain", kind, ...connections)).toMatchObject({
    completed: filled.added,
    log: expect.stringContaining("--max-old-space-size for the process that has the folder open, or move to Valkey"),
  });
});

it("survives large jobs up to the limit of the disk, with a heap that stays nearly empty", async () => {
  const connection = `file:${tempFolder()}`;
  const filled = await run(256, "fill", "large", connection);
  expect(filled).toMatchObject({ code: "out_of_memory", maxBytes: limitOf(256), isDisk: true });
  expect(filled.heapUsed / MIB).toBeLessThan(25);
  expect(await run(256, "drain", "large", connection)).toMatchObject({
    completed: filled.added,
    log: expect.stringContaining("free up space on the folder's disk"),
  });
});

it.each(["data", "steps", "children", "messages", "results", "errors", "logs", "progress", "output", "streams"])(
  "keeps large %s off the heap, also after a restart",
  async (kind) => {
    const { before, after } = await run(64, "kinds", kind, `file:${tempFolder()}`);
    for (const { heapUsed, usedBytes, isDisk } of [before, after]) {
      expect(heapUsed / MIB).toBeLessThan(25);
      // Errors are cut to a few KB, so the heap stays the fuller one. They would more than double what it holds.
      const isCut = kind === "errors";
      expect(isCut ? !isDisk && usedBytes < 1e6 : isDisk && usedBytes > 60e6, `${usedBytes} bytes`).toBe(true);
    }
  },
);

it.each([256, 512])("trims a default history that would outgrow the limit with a heap of %i MB", async (heap) => {
  const connection = `file:${tempFolder()}`;
  // Each workflow stores 0.8 MB. The second run is a restart on the full folder.
  for (const completed of [1.5 * heap, 50]) {
    const expected = { completed, log: expect.stringContaining("HISTORY_EXPIRED") };
    expect(await run(heap, "history", String(completed), connection)).toMatchObject(expected);
  }
});

it("survives a workflow that adds jobs up to the end of the reserve", async () => {
  const { usedBytes } = await run(256, "fanOut", "", `file:${tempFolder()}`);
  expect(usedBytes / MIB / (256 - 20)).toBeCloseTo(0.75, 2);
});

it("accepts no more workflows than it can start", async () => {
  const counts = await run(64, "backlog", "workflows", `file:${tempFolder()}`);
  expect(counts).toMatchObject({ pending: 0, active: 0, dead: 0, scheduled: expect.toSatisfy((n) => n > 9000) });
});

it.each(["long workflows", "failures"])("stops at a ceiling if %s outgrow it, also after a restart", async (kind) => {
  const connection = `file:${tempFolder()}`;
  for (let starts = 0; starts < 2; starts++) {
    const { usedBytes, log } = await run(64, "backlog", kind, connection);
    expect(usedBytes / limitOf(64)).toBeCloseTo(1.11, 1);
    expect(log).toContain("--max-old-space-size");
  }
});

it("keeps its default cache of steps within a small heap", async () => {
  expect(await run(64, "resume", "", `file:${tempFolder()}`)).toMatchObject({ resumed: 200 });
});

it("gives back the heap of deleted jobs", async () => {
  const { heapUsed } = await run(256, "remove", "", `file:${tempFolder()}`);
  expect(heapUsed / MIB).toBeLessThan(40);
});

it.each(["13", "200"])("keeps an excerpt of %s characters without the text that it was cut from", async (length) => {
  const { heapUsed } = await run(512, "excerpts", length, `file:${tempFolder()}`);
  expect(heapUsed / MIB).toBeLessThan(40);
});
