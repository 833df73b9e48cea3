/** The conformance suite on a folder that keeps every value on disk, so that each transition reads its values there. */

import { suiteFolder } from "../../support/temp-folder.ts";
import { MEMORY } from "../crash/build-child.ts";
import { describeShortSuite } from "./describe-suite.ts";
import { fileTarget } from "./file-target.ts";

for (const fsync of ["always", "everysec", "no"] as const) {
  const folder = suiteFolder(MEMORY);
  describeShortSuite(`conformance of a folder with every value on disk, with fsync ${fsync}`, () =>
    fileTarget({ folder, fsync, storedFromBytes: 1 }),
  );
}
