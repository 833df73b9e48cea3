/**
 * The embedded engine over a folder under the suite, on a virtual clock and the files of this machine; at the end the
 * folder is opened again and every key is compared.
 */

import { expect } from "vitest";
import { EnginePort } from "../../../src/conformance/engine-port.ts";
import { createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { nodeFileLayer } from "../../../src/runtime/platform/node-file-layer.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { everything } from "../../unit/storage/embedded/journal/open-store.ts";
import { describeSuite } from "./describe-suite.ts";

const folder = suiteFolder();

/** A snapshot every 64 KiB, so that the suite writes many. */
const STORE = { folder, fsync: "everysec", compactBytesMin: 1 << 16 } as const;

describeSuite("conformance of the embedded engine with a file store", async () => {
  const ports = createTestPorts();
  const open = async () => await EmbeddedEngine.open({ ports, store: { ...STORE, layer: nodeFileLayer() } });
  let engine = await open();
  return {
    port: new EnginePort({ engine, advance: async (ms) => await ports.clock.advance(ms) }),
    close: async () => {
      await engine.command(["SET", "marker", "1"]);
      const before = await everything(engine);
      await engine.close();
      engine = await open();
      expect(await everything(engine)).toEqual(before);
      expect(ports.logger.messages("warn")).toEqual([]);
      await engine.close();
    },
  };
});
