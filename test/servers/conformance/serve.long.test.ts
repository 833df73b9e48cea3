/** The project's own server under the suite, by its commands; `serve-clients.long.test.ts` has the other ways. */

import { describeSuite } from "./describe-suite.ts";
import { servedTarget } from "./served-target.ts";

describeSuite(
  "conformance of echomq serve with iovalkey and EMQ commands",
  async () => await servedTarget({ client: "iovalkey", protocol: 2, native: "require" }),
);
