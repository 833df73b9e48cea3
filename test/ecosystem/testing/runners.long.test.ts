/** `checkFaults` from the built package, in real test runners and with real database clients. */

import { join } from "node:path";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { startTestPostgres } from "../../../tools/server/start-postgres.ts";
import { installTestingPackages, JEST, outputOf, PACKAGES, VITEST } from "./run-node.ts";

const TIMEOUT = "--testTimeout=120000";

beforeAll(installTestingPackages, 600_000);

describe("test worlds and checkFaults", () => {
  it.for([
    ["node:test", ["--test-reporter=tap", "node.test.cjs"]],
    ["Jest", [...JEST, TIMEOUT, '--config={"transform":{}}', "jest.test.cjs"]],
    ["Vitest", [VITEST, "run", TIMEOUT]],
  ] as const)("work in %s, also under its fake timers", { timeout: 600_000 }, async ([, args]) => {
    expect(await outputOf(args)).toMatch(/# pass 4|Tests:? +4 passed/);
  });
});

it("a world works under fake timers that were on before it was loaded", { timeout: 600_000 }, async () => {
  const config = '--config={"transform":{},"fakeTimers":{"enableGlobally":true}}';
  expect(await outputOf([...JEST, TIMEOUT, config, "-t", "a world", "jest.test.cjs"])).toMatch(/1 passed/);
  const program = `require("node:test").mock.timers.enable();
    require("./suite.cjs")((name, run) => name.startsWith("a world") && run().then(() => console.log("done")), null, () => () => {});`;
  expect(await outputOf(["-e", program])).toContain("done");
});

it("works with PGlite under Drizzle, and with pg", { timeout: 600_000 }, async () => {
  const postgres = await startTestPostgres();
  onTestFinished(() => postgres.stop());
  const args = ["--test-reporter=tap", join(PACKAGES, "databases.node.test.mjs")];
  expect(await outputOf(args, { POSTGRES_URL: postgres.url })).toContain("# pass 5");
});
