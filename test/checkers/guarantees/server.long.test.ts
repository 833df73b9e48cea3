/** The guarantees hold on Valkey, by Lua and with the native module. Only these programs include sandboxes. */

import { describe, it, onTestFinished } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { nativeModule, whyNoNative } from "../../support/server/native-module.ts";
import { type ServerOptions, startServer } from "../../support/server/start-server.ts";
import { withReason } from "../../support/skip-reason.ts";
import { checkAll } from "./checker.ts";
import { randomPrograms } from "./current-build.ts";
import { realTimeTarget, SILENT } from "./target.ts";

async function checkServer(options: ServerOptions, native: "off" | "require"): Promise<void> {
  const server = await startServer(options);
  onTestFinished(() => server.stop());
  const build = currentBuild();
  const lease = build.api.connect({ url: server.url, native }, { logger: SILENT });
  onTestFinished(() => lease.release());
  await lease.engine.ready();
  const target = realTimeTarget(build, lease.engine);
  await checkAll(randomPrograms(target, 32), target);
}

it("random programs keep the guarantees with Lua scripts", () => checkServer({}, "off"));

describe.skipIf(whyNoNative())(withReason("with the native module", whyNoNative()), () => {
  it("random programs keep the guarantees", () => checkServer({ args: ["--loadmodule", nativeModule()] }, "require"));
});
