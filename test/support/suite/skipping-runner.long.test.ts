/** Runs a small suite on a machine without a server, apt or git, with the runner and reporter of `npm test`. */

import { spawnSync } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { describeMissing } from "../../../tools/test/prerequisites.ts";
import { root } from "../../project/tidy/repository.ts";
import { tempFolder } from "../temp-folder.ts";

const IMPORTS = `
  import { execFileSync } from "node:child_process";
  import { findServer } from "./tools/server/find-server.ts";
`;

const TESTS = `
  it("needs nothing", () => {});
  it("needs a server", () => void findServer());
  it("needs git", () => void execFileSync("git", ["--version"]));
  describe("with a shared server", () => {
    let server;
    beforeAll(() => void (server = findServer()));
    afterAll(() => server.path);
    it("first", () => {});
    describe("nested", () => it("second", () => {}));
  });
`;

function runSuite(variables: Record<string, string>, moreTests = "") {
  const cwd = tempFolder();
  // A copy of the finder has an empty cache.
  cpSync(join(root, "tools/server"), join(cwd, "tools/server"), { recursive: true });
  const test = { globals: true, maxWorkers: 1, runner: join(import.meta.dirname, "skipping-runner.ts") };
  writeFileSync(join(cwd, "vitest.config.mjs"), `export default ${JSON.stringify({ test })};`);
  writeFileSync(join(cwd, "mixed.test.mjs"), IMPORTS + TESTS + moreTests);
  writeFileSync(join(cwd, "loading.test.mjs"), `${IMPORTS} findServer(); it("never loads", () => {});`);
  const reporter = join(root, "tools/test/reporter.mjs");
  const args = [join(root, "node_modules/vitest/vitest.mjs"), "run", `--reporter=${reporter}`];
  const env = { PATH: cwd, ECHOMQ_REPORT: join(cwd, "report.json"), ...variables };
  const { status } = spawnSync(process.execPath, args, { cwd, env });
  return { status, ...(JSON.parse(readFileSync(env.ECHOMQ_REPORT, "utf8")) as { missing: string[] }) };
}

it("skips what needs a missing server or program, runs the rest, and says what to install", () => {
  const report = runSuite({});
  expect(report).toMatchObject({ status: 0, passed: 1, failures: [], skips: [] });
  expect(describeMissing(report.missing)).toEqual([
    expect.stringMatching(/^Skipped 4 tests that need Valkey\. Install /),
    "Skipped 1 test that needs git. Install git.",
  ]);
});

it("still reports another failure in the same file", () => {
  const report = runSuite({}, `it("is wrong", () => expect(1).toBe(2));`);
  expect(report).toMatchObject({ status: 1, failures: [expect.stringContaining("is wrong")] });
});

it("fails instead of skipping in CI", () => {
  expect(runSuite({ ECHOMQ_PREREQUISITES: "require" })).toMatchObject({ status: 1, passed: 1, missing: [] });
});

it("fails if the server that the user named is unusable", () => {
  expect(runSuite({ ECHOMQ_TEST_SERVER: "/nowhere/valkey-server" })).toMatchObject({ status: 1, missing: ["git"] });
});
