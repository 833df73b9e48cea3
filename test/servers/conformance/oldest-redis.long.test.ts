/** Runs the conformance suite on the oldest supported Redis. `server-versions.long.test.ts` covers other versions. */

import { condaServer } from "../../support/server/conda-server.ts";
import { describeShortSuite } from "./describe-suite.ts";
import { serverTarget } from "./server-target.ts";

describeShortSuite(
  "conformance of Redis 6.2",
  async () => await serverTarget({ ...(await condaServer("Redis 6.2")), client: "iovalkey", protocol: 2 }),
);
