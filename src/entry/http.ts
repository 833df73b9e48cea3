/** The `echomq/http` entry point for Node.js. */

export * from "../integrations/http/index.ts";
