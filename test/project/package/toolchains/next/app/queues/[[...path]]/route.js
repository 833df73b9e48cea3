import { createDashboard } from "echomq/dashboard";

const dashboard = createDashboard({ connection: "memory:", queues: ["mounted"], authorize: () => true });

export const GET = dashboard.fetch;
export const POST = dashboard.fetch;
