/** Starts an OpenTelemetry SDK that prints each span's name and trace. */

import { context, propagation, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { TracerProvider } from "@opentelemetry/sdk-trace";

const onEnd = (span) => console.log(`span ${span.name} ${span.spanContext().traceId}`);
const provider = new TracerProvider({ spanProcessors: [{ onStart() {}, onEnd }] });
trace.setGlobalTracerProvider(provider);
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());
