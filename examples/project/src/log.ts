/** One pino logger for your code and for EchoMQ. Each line of a job has its tenant, its ID and its trace. */

import { AsyncLocalStorage } from "node:async_hooks";
import { trace } from "@opentelemetry/api";
import type { Logger } from "echomq";
import pino from "pino";

/** The fields of every line that the current job writes. */
export const logFields = new AsyncLocalStorage<object>();

export const log = pino({
  base: null,
  mixin: () => ({ ...logFields.getStore(), traceId: trace.getActiveSpan()?.spanContext().traceId }),
});

/** pino prints every property of an error, such as a request with its token. EchoMQ's own lines leave those out too. */
export function withoutRequest(error: unknown, causes = 5): Error {
  if (!(error instanceof Error)) return new Error(String(error));
  const cause = error.cause instanceof Error && causes > 0 ? withoutRequest(error.cause, causes - 1) : undefined;
  return Object.assign(new Error(error.message, { cause }), { stack: error.stack });
}

/** pino takes the fields first, and expects an error in `err`. */
function adapt(level: keyof Logger): Logger["info"] {
  return (message, { error, ...fields } = {}) => log[level]({ ...fields, err: error }, message);
}

export const logger: Logger = {
  debug: adapt("debug"),
  info: adapt("info"),
  warn: adapt("warn"),
  error: adapt("error"),
};
