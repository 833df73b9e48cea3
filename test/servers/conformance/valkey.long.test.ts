/** Runs the conformance suite on Valkey with scripts. */

import { describeSuite } from "./describe-suite.ts";
import { serverTarget } from "./server-target.ts";

describeSuite(
  "conformance of Valkey with iovalkey",
  async () => await serverTarget({ client: "iovalkey", protocol: 2 }),
);
