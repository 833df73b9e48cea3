/**
 * The resident worker of `npm run test:mutation` relies on Vitest's internals, so this notices an update that breaks
 * it.
 *
 * @module-tag slow
 */

import { realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { Tester } from "../../../tools/mutation/tester.ts";
import { root } from "../../project/tidy/repository.ts";
import { tempFolder } from "../../support/temp-folder.ts";

/** The tests read the active mutant as Stryker's instrumented code does. */
const TESTS = `
  import { expect, it } from "vitest";
  const isOn = (id) => globalThis.__stryker__.activeMutant === id;
  it("first", () => expect(isOn("wrong")).toBe(false));
  it("second", () => {
    while (isOn("loop"));
    if (isOn("crash")) process.kill(process.pid, "SIGKILL");
  });`;

it("runs the chosen tests with a mutant, and outlasts an endless loop and a crash", async () => {
  const folder = realpathSync(tempFolder());
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
  writeFileSync(join(folder, "vitest.mutation.ts"), 'export default { test: { pool: "threads", isolate: false } };');
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  writeFileSync(join(folder, "a.test.js"), TESTS);
  const tester = new Tester(folder);
  onTestFinished(() => tester.kill());
  expect(await tester.files()).toEqual(["a.test.js"]);

  const whole = await tester.run({ file: "a.test.js", timeoutMs: 60_000 });
  expect(whole).toMatchObject({ hangs: false, failure: undefined, tests: [{ name: "first" }, { name: "second" }] });
  const [first, second] = whole.tests.map(({ id }) => id) as [string, string];
  const run = (mutant: string, id: string, timeoutMs = 60_000) =>
    tester.run({ file: "a.test.js", testIds: [id], mutant, timeoutMs });
  expect(await run("wrong", first)).toMatchObject({ failure: { testId: first } });
  expect(await run("wrong", second)).toMatchObject({ hangs: false, failure: undefined });
  expect(await run("loop", second, 200)).toMatchObject({ loops: true });
  expect(await run("crash", second)).toMatchObject({ hangs: true });
  expect(await run("other", first)).toMatchObject({ hangs: false, failure: undefined, tests: [{ name: "first" }] });
});
