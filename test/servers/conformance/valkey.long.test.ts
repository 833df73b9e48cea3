/** Runs the conformance suite on Valkey with scripts. */

import { describeShortSuite, describeSuite } from "./describe-suite.ts";
import { serverTarget } from "./server-target.ts";

describeSuite(
  "conformance of Valkey with iovalkey",
  async () => await serverTarget({ client: "iovalkey", protocol: 2 }),
);
describeShortSuite(
  "conformance of Valkey with ioredis",
  async () => await serverTarget({ client: "ioredis", protocol: 2 }),
);
describeShortSuite(
  "conformance of Valkey with ioredis on RESP3",
  async () => await serverTarget({ client: "ioredis", protocol: 3 }),
);
