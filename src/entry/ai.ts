/** The `echomq/ai` entry point for Node.js. */

export * from "../integrations/ai/index.ts";
