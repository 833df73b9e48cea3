/** `checkFaults` from the built package, in real test runners and with real database clients. */

import { join } from "node:path";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { startPostgres } from "../../../tools/server/start-postgres.ts";
import { installTestingPackages, JEST, outputOf, PACKAGES, VITEST } from "./run-node.ts";

const TIMEOUT = "--testTimeout=120000";

beforeAll(installTestingPackages, 600_000);

describe("checkFaults", () => {
  it.for([
    ["node:test", ["--test-reporter=tap", "node.test.cjs"]],
    ["Jest", [...JEST, TIMEOUT, '--config={"transform":{}}', "jest.test.cjs"]],
    ["Vitest", [VITEST, "run", TIMEOUT]],
  ] as const)("tells buggy programs from correct ones in %s", { timeout: 600_000 }, async ([, args]) => {
    expect(await outputOf(args)).toMatch(/# pass 2|Tests:? +2 passed/);
  });
});

it("works with PGlite under Drizzle, and with pg", { timeout: 600_000 }, async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const args = ["--test-reporter=tap", join(PACKAGES, "databases.node.test.mjs")];
  expect(await outputOf(args, { POSTGRES_URL: postgres.url })).toContain("# pass 5");
});
