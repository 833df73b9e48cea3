/** The project's own server under the suite, the ways that `serve.long.test.ts` leaves out. */

import { describeClientSuite } from "./describe-suite.ts";
import { servedTarget } from "./served-target.ts";

describeClientSuite(
  "the server by ioredis on RESP3 and commands of its own conforms",
  async () => await servedTarget({ client: "ioredis", protocol: 3, native: "require" }),
);
describeClientSuite(
  "the server by iovalkey and scripts conforms",
  async () => await servedTarget({ client: "iovalkey", protocol: 2, native: "off" }),
);
describeClientSuite(
  "the server by ioredis on RESP3 and scripts conforms",
  async () => await servedTarget({ client: "ioredis", protocol: 3, native: "off" }),
);
