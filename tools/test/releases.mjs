/**
 * Builds every earlier release before the long suite starts. Test files would build them on demand, but several files
 * then build the same release at once, beside tests that depend on real time.
 */

import { buildRelease, COMMITS } from "../release/build-release.mjs";

const waiting = Object.keys(COMMITS);

async function buildWaiting() {
  while (waiting.length > 0) await buildRelease(waiting.pop());
}

// Two at a time, so that one compiles while the other installs its packages.
await Promise.all([buildWaiting(), buildWaiting()]);
