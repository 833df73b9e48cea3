/** Starts an OpenTelemetry SDK that prints each span's name and trace. */

import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";

const onEnd = (span) => console.log(`span ${span.name} ${span.spanContext().traceId}`);
new NodeTracerProvider({ spanProcessors: [{ onStart() {}, onEnd }] }).register();
