/** The `echomq/testing` entry point for Node.js. */

export * from "../integrations/testing/index.ts";
