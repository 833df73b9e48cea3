/**
 * Builds the latest release before the long suite starts. Test files would build it on demand, but several files then
 * build it at once, beside tests that depend on real time.
 */

import { buildRelease, COMMITS } from "../release/build-release.ts";

await buildRelease(Object.keys(COMMITS).at(-1));
