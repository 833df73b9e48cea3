/** Runs the conformance suite on the embedded engine, without its two largest scenarios. */

import { describeShortSuite } from "./describe-suite.ts";
import { embeddedTarget } from "./embedded-target.ts";

describeShortSuite("conformance of the embedded engine in memory", embeddedTarget);
