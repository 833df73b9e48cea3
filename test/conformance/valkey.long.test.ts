/** Valkey by Lua under the suite, the ways that `valkey.test.ts` leaves out. */

import { describeClientSuite } from "./describe-suite.ts";
import { serverTarget } from "./server-target.ts";

describeClientSuite("Valkey by ioredis conforms", async () => await serverTarget({ client: "ioredis", protocol: 2 }));
describeClientSuite(
  "Valkey by ioredis on RESP3 conforms",
  async () => await serverTarget({ client: "ioredis", protocol: 3 }),
);
