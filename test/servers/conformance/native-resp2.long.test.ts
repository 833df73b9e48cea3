/** Runs the conformance suite on the native module over RESP2. */

import { nativeModule, whyNoNative } from "../../support/server/native-module.ts";
import { describeShortSuite } from "./describe-suite.ts";
import { serverTarget } from "./server-target.ts";

const args = ["--loadmodule", nativeModule()];

describeShortSuite(
  "conformance of the native module with iovalkey",
  async () => await serverTarget({ client: "iovalkey", protocol: 2, native: "require", args }),
  whyNoNative(),
);
