/** The samples that readers copy pass `checkFaults`, from their own text. */

import assert from "node:assert/strict";
import { describe, expect, it, onTestFinished } from "vitest";
import { checkFaults, createTestWorld } from "../../../../src/integrations/testing/index.ts";
import { EXAMPLE_CHECKS } from "./example-checks.ts";
import { FakeProvider } from "./fake-provider.ts";
import { PAGE_CHECKS } from "./page-checks.ts";
import { RECIPE_CHECKS } from "./recipe-checks.ts";
import { before, codeOf, runSample } from "./run-sample.ts";
import type { SampleCheck } from "./sample-check.ts";

/**
 * It is noon, so no outage reaches the next daily digest. `patience` is real time, of which a busy machine needs more.
 */
const OPTIONS = { now: Date.UTC(2026, 0, 1, 12), patience: "1m" } as const;

function check({ path, scenario }: SampleCheck, providers: { honoursKeys: boolean }): Promise<void> {
  return checkFaults(
    (world, tools) =>
      scenario({
        ...tools,
        world,
        path,
        provider: (name) => tools.service(name, new FakeProvider(providers)),
        run: (code, fakes = {}) => runSample(world, code, fakes),
      }),
    OPTIONS,
  );
}

for (const sample of [...PAGE_CHECKS, ...RECIPE_CHECKS, ...EXAMPLE_CHECKS]) {
  describe(`${sample.path}: ${sample.claim}`, () => {
    it("holds after every fault", () => check(sample, { honoursKeys: true }));

    if (sample.hasOwnFakes) return;
    it("fails if the providers ignore keys, so the scenario would show a repeat", () =>
      expect(check(sample, { honoursKeys: false })).rejects.toMatchObject({ code: "fault_found" }));
  });
}

it("README.md: the order needs no setting to outlast an outage, and is refunded if it is set to die", async () => {
  const sample = PAGE_CHECKS.find(({ path }) => path === "README.md")!;
  const checkWith = (setting: string) => {
    const change = (code: string) => code.replace(/order: \{ (ifExhausted: "\w+", )?/, `order: { ${setting}`);
    const scenario: SampleCheck["scenario"] = (tools) =>
      sample.scenario({ ...tools, run: (code, fakes) => tools.run(change(code), fakes) });
    return check({ ...sample, scenario }, { honoursKeys: true });
  };
  await checkWith("");
  await expect(checkWith('ifExhausted: "dead", ')).rejects.toThrow("outage");
});

it("docs/guide/undo.md: without the shield, a cancellation leaves a parcel unbooked", async () => {
  const sample = PAGE_CHECKS.find(({ path }) => path === "docs/guide/undo.md")!;
  const unshielded = (code: string) => code.replace("step.shield(", "((steps) => steps(step))(");
  const scenario: SampleCheck["scenario"] = (tools) =>
    sample.scenario({ ...tools, run: (code, fakes) => tools.run(unshielded(code), fakes) });
  await expect(check({ ...sample, scenario }, { honoursKeys: true })).rejects.toThrow("fails after: cancel");
});

it("the cheat sheet's own check passes, and fails without the key", async () => {
  const page = "docs/start/cheat-sheet.md";
  const code = before("const worker", codeOf(page)) + codeOf(page, "await checkFaults");
  const world = createTestWorld();
  onTestFinished(() => world.close());
  await runSample(world, code, { assert, checkFaults });
  const withoutKey = runSample(world, code.replace('"mail", job.id', '"mail"'), { assert, checkFaults });
  await expect(withoutKey).rejects.toMatchObject({ code: "fault_found" });
});
