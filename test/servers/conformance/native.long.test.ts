/** Runs the conformance suite on the native module over RESP3. `native-resp2.long.test.ts` covers RESP2. */

import { nativeModule, whyNoNative } from "../../support/server/native-module.ts";
import { describeSuite } from "./describe-suite.ts";
import { serverTarget } from "./server-target.ts";

const args = ["--loadmodule", nativeModule()];

describeSuite(
  "conformance of the native module with ioredis on RESP3",
  async () => await serverTarget({ client: "ioredis", protocol: 3, native: "require", args }),
  whyNoNative(),
);
