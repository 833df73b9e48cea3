/** The queue definitions. The web process, the worker, the deploy script and the tests all import them. */

import { defineQueue, typed } from "echomq";
import { z } from "zod";

const forTenant = z.object({ tenantId: z.string() });

export const mail = defineQueue("mail", {
  jobs: {
    send: { data: forTenant.extend({ to: z.email(), subject: z.string() }) },
    digest: { data: forTenant },
  },
  lane: (data) => data.tenantId,
  // Each tenant sends at most two mails at a time.
  limits: { lanes: { concurrency: 2 } },
  defaultJobOptions: { timeout: "30s" },
});

export const billing = defineQueue("billing", {
  workflows: {
    trial: {
      ifExhausted: "block",
      data: forTenant.extend({ email: z.email() }),
      messages: { subscribe: z.object({ plan: z.enum(["monthly", "yearly"]) }) },
      result: typed<"paid" | "declined" | "expired">(),
      // A completed trial keeps its jobId for this long, so that its status can be read.
      opts: { removeOnComplete: { age: "30d" } },
    },
  },
  lane: (data) => data.tenantId,
});
