/** The conformance suite on the oldest and newest supported servers. */

import { CONDA_SERVERS, condaServer } from "../server/conda-server.ts";
import { describeSuite } from "./describe-suite.ts";
import { serverTarget } from "./server-target.ts";

for (const name of Object.keys(CONDA_SERVERS) as (keyof typeof CONDA_SERVERS)[]) {
  describeSuite(
    `conformance of ${name}`,
    async () => await serverTarget({ ...(await condaServer(name)), client: "iovalkey", protocol: 2 }),
  );
}
