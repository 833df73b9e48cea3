/** The `echomq/dashboard` entry point for Node.js. */

export * from "../integrations/dashboard/index.ts";
