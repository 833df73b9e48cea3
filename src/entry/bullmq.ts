/** The `echomq/bullmq` entry point for Node.js. */

export * from "../integrations/bullmq/index.ts";
