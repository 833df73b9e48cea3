/** Exports traces to the collector at `OTEL_EXPORTER_OTLP_ENDPOINT`, if that is set. */

import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-http";
import { resourceFromAttributes } from "@opentelemetry/resources";
import { BatchSpanProcessor, NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import { openTelemetry } from "echomq/opentelemetry";
import { log } from "./log.ts";

const provider = new NodeTracerProvider({
  resource: resourceFromAttributes({ "service.name": process.env.OTEL_SERVICE_NAME ?? "trials" }),
  spanProcessors: process.env.OTEL_EXPORTER_OTLP_ENDPOINT ? [new BatchSpanProcessor(new OTLPTraceExporter())] : [],
});
provider.register();

// Workers and servers have closed by then, so their last spans are exported too.
process.once("beforeExit", () => {
  provider.shutdown().catch((err: unknown) => log.warn({ err }, "The last spans were not exported"));
});

export const telemetry = openTelemetry();
