/** The conformance suite on a folder with the default settings. */

import { suiteFolder } from "../../support/temp-folder.ts";
import { describeSuite } from "./describe-suite.ts";
import { fileTarget } from "./file-target.ts";

const folder = suiteFolder();

describeSuite("conformance of the embedded engine with a file store", () => fileTarget({ folder }));
