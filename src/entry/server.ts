/** The `echomq/server` entry point for Node.js. */

export * from "../integrations/server/index.ts";
