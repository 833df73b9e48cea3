/** Generated workflows keep the rules on Valkey, by Lua and with the native module, and in sandboxes. */

import { describe, it, onTestFinished } from "vitest";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { nativeModule, whyNoNative } from "../../support/server/native-module.ts";
import { type ServerOptions, startServer } from "../../support/server/start-server.ts";
import { withReason } from "../../support/skip-reason.ts";
import { realTimeTarget, SILENT, type Target } from "../guarantees/target.ts";
import { checkAll } from "./checker.ts";
import { crowdedPrograms, randomPrograms } from "./current-build.ts";
import { ASKED, EMITTING, VERSIONED } from "./generator.ts";

async function serverTarget(options: ServerOptions, native: "off" | "require"): Promise<Target> {
  const server = await startServer(options);
  onTestFinished(() => server.stop());
  const build = currentBuild();
  const lease = build.api.connect({ url: server.url, native }, { logger: SILENT });
  onTestFinished(() => lease.release());
  await lease.engine.ready();
  return realTimeTarget(build, lease.engine);
}

describe.for([
  { kind: "random", choices: {}, count: 24 },
  { kind: "versioned", choices: VERSIONED, count: 16 },
])("$kind workflows keep the rules", ({ choices, count }) => {
  const checkServer = (target: Target) =>
    checkAll([...randomPrograms(target, count, choices), ...crowdedPrograms(target, choices)], target);

  it("with Lua scripts", async () => checkServer(await serverTarget({}, "off")));

  it.skipIf(whyNoNative())(withReason("with the native module", whyNoNative()), async () => {
    await checkServer(await serverTarget({ args: ["--loadmodule", nativeModule()] }, "require"));
  });

  it("in sandboxes", async () => {
    const target = { ...(await serverTarget({}, "off")), parallel: 4 };
    const programs = randomPrograms(target, count / 2, { ...choices, sandbox: "thread" });
    await checkAll(
      programs.map((program, at) => (at % 3 === 0 ? { ...program, sandbox: "process" } : program)),
      target,
    );
  });
});

it("step.add and step.send act once with Lua scripts, also from sandboxes", async () => {
  const target = await serverTarget({}, "off");
  const sandboxed = randomPrograms(target, 1, { ...EMITTING, sandbox: "thread" });
  await checkAll([...randomPrograms(target, 3, EMITTING), ...sandboxed], target);
});

it("asks get their replies with Lua scripts, also from sandboxes", async () => {
  const target = await serverTarget({}, "off");
  const sandboxed = randomPrograms(target, 1, { ...ASKED, sandbox: "thread" });
  await checkAll([...randomPrograms(target, 3, ASKED), ...sandboxed], target);
});
