/** `echomq demo` in a process of its own, which gives up root's permission to read every file. */

import { execFile } from "node:child_process";
import { chmodSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import type { DemoSummary } from "../../../../src/cli/demo/summary.ts";
import { tempFolder } from "../../../support/temp-folder.ts";

const CLI = new URL("../../../../dist/cli/", import.meta.url).href;

/** Prints two summaries. The first run loads every module, because the checkout may be readable only by root. */
const PROGRAM = `
  import { runCli } from "${CLI}cli.js";
  import { processHost } from "${CLI}host.js";
  const demo = (folder) => runCli(["demo", "--json", "--folder", folder], processHost());
  await demo(process.argv[1]);
  if (process.getuid() === 0) process.setuid(65534);
  process.exitCode = await demo(process.argv[1]);
`;

it("fails the jobs of unreadable files without retries", async () => {
  const folder = tempFolder({ a: "", b: "", c: "", d: "", e: "", secret: "x" });
  chmodSync(folder, 0o755);
  for (const name of "abcde") chmodSync(join(folder, name), 0o644);
  chmodSync(join(folder, "secret"), 0);
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", PROGRAM, folder]);
  const summary = JSON.parse(stdout.trimEnd().split("\n").at(-1) ?? "") as DemoSummary;
  expect(summary.deadFiles).toContainEqual({
    path: join(folder, "secret"),
    error: expect.stringContaining("permission denied (EACCES)"),
  });
});
