/** The definition of the queue `defined`. Only Node.js has it, so it is the source of several accepted differences. */

import { typed } from "echomq";

const inCents = {
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (data) =>
      typeof data.price === "number"
        ? { value: { ...data, price: data.price * 100 } }
        : { issues: [{ message: "price must be a number" }] },
  },
};

export const DEFINITION = {
  jobs: { echo: { data: inCents, opts: { priority: 5 } }, run: {} },
  workflows: { reject: { ifExhausted: "block", messages: { approve: typed() } } },
  lane: (data) => data.tenant,
  limits: { lanes: { rate: { max: 1, duration: "1h" } } },
};
