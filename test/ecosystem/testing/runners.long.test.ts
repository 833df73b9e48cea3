/** `checkFaults` from the built package, in real test runners and with real database clients. */

import { execFile } from "node:child_process";
import { join } from "node:path";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { startPostgres } from "../../../scripts/server/start-postgres.mjs";
import { root } from "../../project/tidy/repository.ts";
import { installPackages } from "../../support/install-packages.ts";
import { condaProgram } from "../../support/server/conda-server.ts";

const PACKAGES = join(import.meta.dirname, "packages");
const JEST = join(PACKAGES, "node_modules/jest/bin/jest.js");
const VITEST = join(root, "node_modules/vitest/vitest.mjs");
const TIMEOUT = "--testTimeout=120000";

beforeAll(() => installPackages(PACKAGES), 600_000);

function outputOf(node: string, args: readonly string[], env: object = {}): Promise<string> {
  const options = { cwd: join(import.meta.dirname, "runners"), env: { NO_COLOR: "1", ...env }, timeout: 240_000 };
  return new Promise((resolve, reject) => {
    execFile(node, args, options, (error, stdout, stderr) =>
      error === null ? resolve(stdout + stderr) : reject(new Error(stdout + stderr)),
    );
  });
}

const NODES = [
  ["this Node.js", async () => process.execPath],
  ["Node.js 26", () => condaProgram({ name: "nodejs", version: "26.10.0", program: "node" })],
] as const;

describe.for(NODES)("%s", ([, findNode]) => {
  it.for([
    ["node:test", ["--test-reporter=tap", "node.test.cjs"]],
    ["Jest", [JEST, TIMEOUT, "--no-watchman", '--config={"transform":{}}', "jest.test.cjs"]],
    ["Vitest", [VITEST, "run", TIMEOUT]],
  ] as const)("tells buggy programs from correct ones in %s", { timeout: 600_000 }, async ([, args]) => {
    expect(await outputOf(await findNode(), args)).toMatch(/# pass 2|Tests:? +2 passed/);
  });
});

it("works with PGlite under Drizzle, and with pg", { timeout: 600_000 }, async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const args = ["--test-reporter=tap", join(PACKAGES, "databases.node.test.mjs")];
  expect(await outputOf(process.execPath, args, { POSTGRES_URL: postgres.url })).toContain("# pass 5");
});
