/** Runs the conformance suite on Valkey with scripts, with the clients that `valkey.test.ts` omits. */

import { describeClientSuite } from "./describe-suite.ts";
import { serverTarget } from "./server-target.ts";

describeClientSuite(
  "conformance of Valkey with ioredis",
  async () => await serverTarget({ client: "ioredis", protocol: 2 }),
);
describeClientSuite(
  "conformance of Valkey with ioredis on RESP3",
  async () => await serverTarget({ client: "ioredis", protocol: 3 }),
);
