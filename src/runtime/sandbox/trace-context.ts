/** Carries the active OpenTelemetry context into a sandbox. It does nothing if OpenTelemetry is not installed. */

import { unlessThrown } from "../../core/support/unless-thrown.ts";
import type { Telemetry } from "../../features/job/telemetry.ts";
import type { BeginStep } from "../../features/steps/hosting.ts";
import { peerPackage } from "../platform/peer-package.ts";
import { openTelemetry } from "../telemetry/opentelemetry.ts";
import type { Run } from "./messages.ts";

type Api = typeof import("@opentelemetry/api");

let loaded: { readonly api: Api | undefined } | undefined;
let telemetry: Telemetry | undefined;

/** The active span and baggage as propagation headers. */
export function captureTrace(): Record<string, string> | undefined {
  const api = loadApi();
  if (api === undefined) return undefined;
  const carrier = {};
  unlessThrown(() => api.propagation.inject(api.context.active(), carrier));
  return carrier;
}

/** Calls `action` in the context that {@link captureTrace} captured. */
export function withTrace(carrier: Record<string, string> | undefined, action: () => unknown): unknown {
  const api = carrier === undefined ? undefined : loadApi();
  if (api === undefined) return action();
  const context = unlessThrown(() => api.propagation.extract(api.ROOT_CONTEXT, carrier));
  return api.context.with(context ?? api.ROOT_CONTEXT, action);
}

/** Starts the spans of a traced run's steps, with the sandbox's own OpenTelemetry SDK. */
export function stepTracer({ trace, queue, claimed }: Run): BeginStep | undefined {
  if (trace === undefined) return undefined;
  return (step) => {
    telemetry ??= openTelemetry();
    return telemetry.beginStep?.({ ...step, queue, id: claimed.id });
  };
}

function loadApi(): Api | undefined {
  loaded ??= { api: unlessThrown(() => peerPackage<Api>("@opentelemetry/api", "A traced sandbox")) };
  return loaded.api;
}
