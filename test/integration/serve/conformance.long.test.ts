/** The conformance suite says the same of the project's own server as of the engine in process, line for line. */

import { expect, it, onTestFinished } from "vitest";
import { EnginePort } from "../../../src/conformance/engine-port.ts";
import type { ConformancePort } from "../../../src/conformance/port.ts";
import { runConformance } from "../../../src/conformance/runner.ts";
import { createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { servedTarget } from "../../conformance/served-target.ts";

/** What `echomq conformance` prints. */
async function linesOf(port: ConformancePort): Promise<string[]> {
  const lines: string[] = [];
  await runConformance(port, { queue: "held", print: (line) => void lines.push(line) });
  return lines;
}

it("echomq serve and the embedded engine print the same conformance results", async () => {
  const ports = createTestPorts();
  const engine = new EmbeddedEngine({ ports });
  const near = await linesOf(new EnginePort({ engine, advance: async (ms) => await ports.clock.advance(ms) }));
  await engine.close();
  const served = await servedTarget({ client: "iovalkey", protocol: 2, native: "require" });
  onTestFinished(() => served.close());
  expect(await linesOf(served.port)).toEqual(near);
  expect(near.filter((line) => /^CONF \S+ ok/.test(line)).length).toBeGreaterThan(400);
});
