/** Handlers that can only finish by adding a job to `next`. Sandboxes load this module too. */

import { Queue, UnrecoverableError } from "echomq";

const SILENT = { debug() {}, info() {}, warn() {}, error() {} };

const followUp = (data) => ({ queueName: "next", name: "note", data: data.at });

/* oxlint-disable import/no-default-export -- A sandbox loads the default export. */
// biome-ignore lint/style/noDefaultExport: A sandbox loads the default export.
export default {
  async workflow({ data }, { step }) {
    await step.run("charge", () => "paid");
    await step.add("receipt", followUp(data));
  },
  async parent({ data }, { children }) {
    await children.run({ note: followUp(data) });
  },
  async refunded({ data }, { step }) {
    await step.run("charge", () => "paid", { undo: () => step.add("refund", followUp(data)) });
    throw new UnrecoverableError("out of stock");
  },
  async plain({ data }) {
    const next = new Queue("next", { connection: data.connection, logger: SILENT });
    try {
      await next.add("note", data.at);
    } finally {
      await next.close();
    }
  },
};
