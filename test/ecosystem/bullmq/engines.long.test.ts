/** The differential scenarios on the remaining engines. */

import { type BackendFactory, createRedisBackend } from "bullmq";
import { describe, expect, it } from "vitest";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { nativeModule, whyNoNative } from "../../support/server/native-module.ts";
import { useCluster, useServer, whyNoRedis } from "../../support/server/use-server.ts";
import { withReason } from "../../support/skip-reason.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { Application, connectionTo } from "./application.ts";
import { CASES, observe } from "./scenarios.ts";

function compareOn(target: () => { readonly url: string }): void {
  const reference = useServer({ tcp: true });
  it.each(CASES)("%s", async (name, prefix) => {
    const run = (factory: BackendFactory) =>
      observe(name, new Application(factory, { prefix, connection: connectionTo(reference()) }));
    expect(await run(createBackend({ connection: target().url }))).toEqual(await run(createRedisBackend));
  });
}

describe.skipIf(whyNoNative())(withReason("with the native module", whyNoNative()), () =>
  compareOn(useServer({ args: ["--loadmodule", nativeModule()] })),
);

describe.skipIf(whyNoRedis())(withReason("on Redis", whyNoRedis()), () => compareOn(useServer({ kind: "redis" })));

describe("on a cluster", () => compareOn(useCluster()));

describe("in a folder", () => {
  const folder = suiteFolder();
  compareOn(() => ({ url: `file:${folder}` }));
});
