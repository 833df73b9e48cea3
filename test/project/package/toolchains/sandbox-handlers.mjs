/** The first job leaves a promise behind, which rejects while the second one runs. */

import { setTimeout as sleep } from "node:timers/promises";

let reject;

/* oxlint-disable import/no-default-export -- a handler module */
// biome-ignore lint/style/noDefaultExport: a handler module
export default {
  leaves() {
    const gate = new Promise((resolve) => {
      reject = resolve;
    });
    void (async () => {
      await gate;
      throw new Error("leftover");
    })();
  },
  async follows(job) {
    if (reject === undefined) return job.attempt;
    reject();
    return await sleep(60_000);
  },
};
