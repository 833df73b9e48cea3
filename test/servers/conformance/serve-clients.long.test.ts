/** Runs the conformance suite on `echomq serve`, with the clients that `serve.long.test.ts` omits. */

import { describeShortSuite } from "./describe-suite.ts";
import { servedTarget } from "./served-target.ts";

describeShortSuite(
  "conformance of echomq serve with ioredis on RESP3 and EMQ commands",
  async () => await servedTarget({ client: "ioredis", protocol: 3, native: "require" }),
);
describeShortSuite(
  "conformance of echomq serve with iovalkey and scripts",
  async () => await servedTarget({ client: "iovalkey", protocol: 2, native: "off" }),
);
describeShortSuite(
  "conformance of echomq serve with ioredis on RESP3 and scripts",
  async () => await servedTarget({ client: "ioredis", protocol: 3, native: "off" }),
);
