/** The project's own server under the suite, the ways that `serve.long.test.ts` leaves out. */

import { describeClientSuite } from "./describe-suite.ts";
import { servedTarget } from "./served-target.ts";

describeClientSuite(
  "conformance of echomq serve with ioredis on RESP3 and EMQ commands",
  async () => await servedTarget({ client: "ioredis", protocol: 3, native: "require" }),
);
describeClientSuite(
  "conformance of echomq serve with iovalkey and scripts",
  async () => await servedTarget({ client: "iovalkey", protocol: 2, native: "off" }),
);
describeClientSuite(
  "conformance of echomq serve with ioredis on RESP3 and scripts",
  async () => await servedTarget({ client: "ioredis", protocol: 3, native: "off" }),
);
