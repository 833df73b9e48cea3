/** The warning of `npm run test:fast` about stale generated files, in a small repository of its own. */

import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { recordGenerated, staleWarning } from "../../../tools/test/stale-generated.ts";

const TRANSITION = "src/transition/job/cancel.ts";
const SCRIPT = "lua/job/cancel.lua";
const IDENTITY = ["-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"];

function setup() {
  const root = mkdtempSync(join(tmpdir(), "echomq-stale-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const git = (...args: string[]) => execFileSync("git", [...IDENTITY, ...args], { cwd: root, stdio: "pipe" });
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  const commit = () => {
    git("add", ".");
    git("commit", "--message=Change");
  };
  git("init");
  write(TRANSITION, "first");
  write(SCRIPT, "first");
  commit();
  return { root, write, commit };
}

it("names a changed transition, also once it is committed, until a commit regenerates the scripts", () => {
  const { root, write, commit } = setup();
  write("src/features/queue/queue.ts", "not an input");
  expect(staleWarning(root)).toBeUndefined();
  write(TRANSITION, "second");
  commit();
  expect(staleWarning(root)).toBe(`Generated files may be stale, because ${TRANSITION} changed. Run: npm run generate`);
  write(SCRIPT, "second");
  commit();
  expect(staleWarning(root)).toBeUndefined();
});

it("is silent after the generators have run, until their output is discarded or an input changes again", () => {
  const { root, write } = setup();
  write("spec/job/new.json", "first");
  expect(staleWarning(root)).toContain("spec/job/new.json");
  write(SCRIPT, "second");
  recordGenerated(root);
  expect(staleWarning(root)).toBeUndefined();
  write(SCRIPT, "first");
  expect(staleWarning(root)).toContain("spec/job/new.json");
  write(SCRIPT, "second");
  write(TRANSITION, "second");
  expect(staleWarning(root)).toContain(`${TRANSITION} and 1 more`);
});
