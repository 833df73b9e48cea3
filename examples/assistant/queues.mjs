/** The queue that the web server and the worker share. */

import { defineQueue } from "echomq";
import { z } from "zod";

export const chat = defineQueue("assistant", {
  workflows: {
    turn: {
      data: z.object({ tenant: z.string(), question: z.string(), history: z.array(z.unknown()) }),
      // One name for each tool call that needs an approval.
      messages: { "approve *": z.boolean() },
    },
  },
  lane: (data) => data.tenant,
  defaultJobOptions: { backoff: "1s" },
});
