/** The `echomq/outbox` entry point for Node.js. */

export * from "../integrations/outbox/index.ts";
