/** Every kind of damage is located and repaired on request, and runnable jobs run afterwards. */

import { describe, expect, it } from "vitest";
import { FINDINGS } from "../../../../src/features/doctor/finding.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { DAMAGE, Patient } from "./damage.ts";
import { expectRecovery } from "./recovery.ts";

describe("damage is found and repaired on the embedded engine", () => {
  it.each(DAMAGE.map((damage) => [damage.code, damage.what, damage] as const))("%s: %s", async (_, __, damage) => {
    const engine = new EmbeddedEngine({ ports: createTestPorts() });
    await expectRecovery(new Patient(engine, "q"), damage);
  });

  it("the damage cases cover every finding code that has a repair and needs no idle queue", () => {
    const seeded = new Set(DAMAGE.map(({ code }) => code));
    expect(Object.keys(FINDINGS).filter((code) => !seeded.has(code as (typeof DAMAGE)[number]["code"]))).toEqual([
      "wake-idle",
      "repeat-rule",
    ]);
  });
});
