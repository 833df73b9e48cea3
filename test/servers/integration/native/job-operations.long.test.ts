import { describe } from "vitest";
import { nativeModule, whyNoNative } from "../../../support/server/native-module.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { withReason } from "../../../support/skip-reason.ts";
import { operations } from "../worker/job-operations.ts";

describe.skipIf(whyNoNative())(withReason("native module", whyNoNative()), () => {
  const server = useServer({ args: ["--loadmodule", nativeModule()] });
  operations(() => server().url);
});
