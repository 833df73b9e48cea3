/**
 * Validates server engine options. This is separate from the lazily loaded engine so that constructors throw at once.
 */

import { invalidOption } from "../../core/support/option-check.ts";

const NUMBER_MAX = 2 ** 31 - 1;

/** Below the timeout of the heartbeat that queues behind a `BLPOP`. */
const HEARTBEAT_MS_MAX = 5000;

/** Engine options before validation. */
export interface UncheckedEngineOptions {
  readonly wireVersion?: unknown;
  readonly isReadonly?: unknown;
  readonly allowEviction?: unknown;
  readonly offline?: unknown;
  readonly commandTimeoutMs?: unknown;
  readonly maxPending?: unknown;
  readonly beatMs?: unknown;
  readonly native?: unknown;
}

/** Throws `invalid_option` for an invalid value. `undefined` selects the default. */
export function assertEngineOptions(options: UncheckedEngineOptions): void {
  const { offline, wireVersion, native } = options;
  assertNumber("commandTimeoutMs", options.commandTimeoutMs, NUMBER_MAX);
  assertNumber("maxPending", options.maxPending, NUMBER_MAX);
  assertNumber("beatMs", options.beatMs, HEARTBEAT_MS_MAX);
  if (offline !== undefined && offline !== "wait" && offline !== "fail") {
    throw invalidOption("offline", '"wait" or "fail"', offline);
  }
  if (wireVersion !== undefined && (typeof wireVersion !== "string" || wireVersion === "")) {
    throw invalidOption("wireVersion", "a string such as echomq:4.0.0", wireVersion);
  }
  if (native !== undefined && native !== "auto" && native !== "require" && native !== "off") {
    throw invalidOption("native", '"auto", "require" or "off"', native);
  }
  for (const option of ["isReadonly", "allowEviction"] as const) {
    const value = options[option];
    if (value !== undefined && typeof value !== "boolean") throw invalidOption(option, "true or false", value);
  }
}

function assertNumber(option: string, value: unknown, max: number): void {
  if (value === undefined || (Number.isInteger(value) && (value as number) >= 1 && (value as number) <= max)) return;
  throw invalidOption(option, `a whole number from 1 to ${max}`, value);
}
