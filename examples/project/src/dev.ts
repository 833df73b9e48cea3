/** Runs everything in one process for development, in memory unless `ECHOMQ_URL` is set. */

import { closeOnSignal } from "echomq";
import { createDashboard } from "echomq/dashboard";
import { billing, mail } from "./queues.ts";

process.env.ECHOMQ_URL ??= "memory:";

await import("./worker.ts");
await import("./deploy.ts");
const { app } = await import("./web.ts");

// The dashboard has no sign-in here, so it answers only while the server listens on its default loopback address.
const dashboard = createDashboard({ queues: [mail, billing], authorize: () => process.env.HOST === undefined });
app.all("/queues/*", (c) => dashboard.fetch(c.req.raw));
closeOnSignal(dashboard);
