/** Runs the conformance suite on the embedded engine, with a virtual clock and the declared-keys check. */

import { EnginePort } from "../../../src/conformance/engine-port.ts";
import { createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { watchedTransitions } from "./declared-keys.ts";
import { describeSuite } from "./describe-suite.ts";

describeSuite("conformance of the embedded engine in memory", async () => {
  const ports = createTestPorts();
  const { transitions, faults } = watchedTransitions();
  const engine = new EmbeddedEngine({ ports, transitions });
  return {
    port: new EnginePort({ engine, advance: async (ms) => await ports.clock.advance(ms) }),
    faults: () => faults.splice(0),
    close: async () => await engine.close(),
  };
});
