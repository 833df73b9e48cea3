/** The `echomq/codec` entry point for Node.js. */

export * from "../integrations/codec/index.ts";
