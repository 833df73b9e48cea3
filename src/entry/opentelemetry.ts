/** The `echomq/opentelemetry` entry point for Node.js. */

export * from "../runtime/telemetry/opentelemetry.ts";
