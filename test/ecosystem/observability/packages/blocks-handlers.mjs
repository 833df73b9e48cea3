/** The workflows of blocks.mjs, in a module that a sandbox can load. */

/* oxlint-disable import/no-default-export -- a sandbox loads the default export */

import { defineQueue } from "echomq";

const blocks = { ifExhausted: "block" };
export const orders = defineQueue("orders", {
  workflows: { step: blocks, guarded: blocks, changed: blocks, crashes: blocks },
});

const down = (what) => Promise.reject(new Error(`${what} is down`));
const guard = (job, _context, next) => (job.name === "guarded" ? down("middleware") : next());
let runs = 0;

// biome-ignore lint/style/noDefaultExport: a sandbox loads the default export
export default orders.handlers(
  {
    step: (_job, { step }) => step.run("ship", () => down("step")),
    guarded() {},
    async changed(_job, { step }) {
      await step.version(1);
      await step.sleep(runs++ === 0 ? "first" : "second", "2s");
    },
    async crashes(_job, { step }) {
      await step.run("charge", () => {}, { undo() {} });
      process.exit(1);
    },
  },
  { use: [guard] },
);
