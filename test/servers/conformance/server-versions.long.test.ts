/** The conformance suite on the oldest available patch of each supported minor version. */

import { CONDA_SERVERS, condaProgram, OLDEST_PATCHES } from "../../support/server/conda-server.ts";
import { describeShortSuite, describeSuite } from "./describe-suite.ts";
import { serverTarget } from "./server-target.ts";

for (const { kind, version } of OLDEST_PATCHES) {
  // The versions between the oldest and newest omit the two slowest scenarios, except in the stress run.
  const isOutermost = Object.values(CONDA_SERVERS).some((server) => server.version === version);
  (isOutermost ? describeSuite : describeShortSuite)(`conformance of ${kind} ${version}`, async () => {
    const program = await condaProgram({ name: `${kind}-server`, version });
    return await serverTarget({ kind, program, client: "iovalkey", protocol: 2 });
  });
}
