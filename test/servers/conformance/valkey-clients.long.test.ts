/** Runs the conformance suite on Valkey with scripts, with the clients that `valkey.long.test.ts` omits. */

import { describeShortSuite } from "./describe-suite.ts";
import { serverTarget } from "./server-target.ts";

describeShortSuite(
  "conformance of Valkey with ioredis",
  async () => await serverTarget({ client: "ioredis", protocol: 2 }),
);
describeShortSuite(
  "conformance of Valkey with ioredis on RESP3",
  async () => await serverTarget({ client: "ioredis", protocol: 3 }),
);
