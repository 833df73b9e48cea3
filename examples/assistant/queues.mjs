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
  // A user is waiting, so a step gives up after seconds. The default keeps trying for over 20 minutes.
  defaultJobOptions: { attempts: 3, backoff: "1s" },
});
