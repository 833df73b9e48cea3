/**
 * The seed of a run: one for all random tests, fixed unless given, and named by a failure.
 */

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { randomFiles } from "../../../tools/test/random-files.ts";
import { readText, root, trackedFiles } from "../../project/tidy/repository.ts";
import { SEED, seedOf } from "./seed.ts";

/** Files with a reason: this one, and ids and serial numbers that must not be the same in two runs at once. */
const EXCEPTIONS: ReadonlySet<string> = new Set([
  "test/support/random/seed.test.ts",
  "test/support/server/certificates.ts",
  "test/servers/integration/connection/whole-api.ts",
  // It never calls the generator, and only checks that it is restored.
  "test/unit/integrations/testing/check/check-faults.test.ts",
  // It calls the generator only inside `checkFaults`, which seeds it.
  "test/unit/integrations/testing/check/hint.test.ts",
]);

const numbers = fc.array(fc.integer(), { minLength: 20, maxLength: 20 });

describe("the seed of random tests", () => {
  it("comes from the environment, with a fixed default", () => {
    expect(seedOf("-7")).toBe(-7);
    expect(seedOf("2147483647")).toBe(2 ** 31 - 1);
    expect(seedOf(undefined)).toBe(seedOf(""));
    expect(SEED).toBe(seedOf(process.env["ECHOMQ_SEED"]));
  });

  it.each(["x", "1.5", "2147483648", " 1", "1e3"])("rejects %s", (text) => {
    expect(() => seedOf(text)).toThrow("ECHOMQ_SEED");
  });

  it("is used by every property test", async () => {
    const drawn: number[][] = [];
    const note = fc.property(numbers, (list) => void drawn.push(list));
    await fc.assert(note, { numRuns: 3 });
    await fc.assert(note, { numRuns: 3, seed: SEED });
    await fc.assert(note, { numRuns: 3, seed: SEED === 0 ? 1 : 0 });
    expect(drawn.slice(3, 6)).toEqual(drawn.slice(0, 3));
    expect(drawn.slice(6)).not.toEqual(drawn.slice(0, 3));
  });

  it("is printed when a property fails", async () => {
    const failing = fc.property(numbers, () => false);
    await expect(fc.assert(failing)).rejects.toThrow(`seed: ${SEED},`);
  });

  it("is the only source of randomness in tests, so that runs are repeatable", () => {
    const tests = trackedFiles().filter(
      (path) => /^test\/(?!project\/tidy\/).+\.ts$/.test(path) && !EXCEPTIONS.has(path),
    );
    const own = /Math\.random|numRuns[^}]*\bseed\b|\bseed\b[^}]*numRuns/;
    const found = tests.filter((path) => own.test(readText(path)));
    expect(found).toEqual([]);
  });
});

describe("the files of npm run test:explore", () => {
  it("are those that use randomness, directly or through an import", () => {
    const files = randomFiles(root);
    expect(files).toContain("test/unit/protocol/id.prop.test.ts");
    expect(files).toContain("test/checkers/differential/served-stress.long.test.ts");
    expect(files).toContain("test/servers/integration/serve/fuzz.test.ts");
    expect(files).not.toContain("test/project/tidy/port.test.ts");
    expect(files).not.toContain("test/unit/features/lane/lanes.long.test.ts");
  });
});
