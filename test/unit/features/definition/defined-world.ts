/** A test world that closes with the test, and two definitions to use in it. */

import { onTestFinished } from "vitest";
import { z } from "zod";
import { defineQueue, typed } from "../../../../src/index.ts";
import { createTestWorld, type TestWorld } from "../../../../src/integrations/testing/index.ts";

export const mail = defineQueue("mail", {
  jobs: {
    send: { data: z.object({ tenantId: z.string().toLowerCase(), locale: z.string().default("en") }) },
    count: { data: z.object({ tenantId: z.string() }), result: typed<number>(), opts: { attempts: 2, priority: 3 } },
  },
  lane: (data) => data.tenantId,
  defaultJobOptions: { timeout: "30s" },
});

export const billing = defineQueue("billing", {
  workflows: { trial: { messages: { paid: z.object({ cents: z.number() }) } } },
});

export const ACME = { tenantId: "acme" };

export function openWorld(): TestWorld {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  return world;
}

/** The warnings so far that contain a text. */
export function warningsOf(world: TestWorld, text: string): string[] {
  return world.logger.lines.flatMap(({ level, message }) =>
    level === "warn" && message.includes(text) ? message : [],
  );
}
