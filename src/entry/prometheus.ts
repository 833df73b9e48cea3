/** The `echomq/prometheus` entry point for Node.js. */

export * from "../runtime/telemetry/prometheus.ts";
