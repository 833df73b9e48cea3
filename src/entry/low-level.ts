/** The `echomq/low-level` entry point for Node.js. */

export * from "../low-level.ts";
