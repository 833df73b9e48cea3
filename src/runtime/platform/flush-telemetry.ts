/** Flushes the user's OpenTelemetry SDK, if there is one, before a forced exit. */

/** Where every copy of the OpenTelemetry API registers its providers, including one that is bundled. */
const OPENTELEMETRY = Symbol.for("opentelemetry.js.api.1");

interface Provider {
  getDelegate?(): Provider;
  forceFlush?(): unknown;
}

/** Exports the spans that have ended, and the current metrics. Never rejects. */
export async function flushTelemetry(): Promise<void> {
  const { trace, metrics } = (Reflect.get(globalThis, OPENTELEMETRY) ?? {}) as Record<string, Provider | undefined>;
  await Promise.allSettled([trace?.getDelegate?.(), metrics].map(async (provider) => await provider?.forceFlush?.()));
}
