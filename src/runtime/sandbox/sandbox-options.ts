/** The `sandbox` option of a worker, and its validation. */

import { type DurationInput, durationWithin } from "../../core/support/duration.ts";
import { assertKnownOptions, assertWhole, invalidOption } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";

/**
 * Whether handlers run in child processes or in worker threads. Prefer `process`: in a thread, a native addon or an
 * exhausted heap can abort the whole worker.
 */
export type SandboxMode = "process" | "thread";

/** A handler module: a `file:` URL, or a path that is absolute or relative to the working directory. */
export type HandlerModule = string | { readonly href: string; readonly protocol: string };

/** The long form of the `sandbox` option. */
export interface SandboxOptions {
  /** Default `process`. */
  readonly mode?: SandboxMode;
  /** Replaces a sandbox after this many jobs. Default: never. */
  readonly recycleAfterJobs?: number;
  /** Replaces a sandbox that uses more MiB than this after a job. Default: never. */
  readonly recycleAboveMb?: number;
  /**
   * The JavaScript heap limit in MiB, at least 16. A job that exceeds it fails. In a thread, one large allocation over
   * the limit ends the whole process. Default: that of Node.js.
   */
  readonly heapLimitMb?: number;
  /** Ends a sandbox that has had no job for this long, unless it is the worker's last. Default 30 s. */
  readonly idleTimeout?: DurationInput;
  /** How long the module may take to load, and a blocked sandbox to start a job with a timeout. Default 1 minute. */
  readonly startTimeout?: DurationInput;
  /** Node.js flags, such as `["--import", "tsx"]`. Default: those of this process. */
  readonly execArgv?: readonly string[];
}

/** Validated options. */
export interface SandboxSettings extends Omit<SandboxOptions, "startTimeout" | "idleTimeout"> {
  /** A path or `file:` URL. */
  readonly module: string;
  readonly mode: SandboxMode;
  readonly startTimeoutMs: number;
  readonly idleTimeoutMs: number;
}

/** The valid modes. */
export const SANDBOX_MODES: readonly SandboxMode[] = ["process", "thread"];

const MINIMUMS = { recycleAfterJobs: 1, recycleAboveMb: 1, heapLimitMb: 16 };
const LIMIT_MAX = 2 ** 31 - 1;

/** @throws EchoMQError `invalid_handler`, `unknown_option`, `invalid_option`. */
export function sandboxSettings(module: unknown, option: SandboxMode | SandboxOptions): SandboxSettings {
  const options = typeof option === "object" ? option : { mode: option };
  const known = ["mode", ...Object.keys(MINIMUMS), "startTimeout", "idleTimeout", "execArgv"];
  assertKnownOptions(options, { owner: "sandbox", known });
  const { mode = "process", startTimeout = "1m", idleTimeout = "30s", execArgv = [] } = options;
  if (!SANDBOX_MODES.includes(mode)) throw invalidOption("sandbox", '"process" or "thread"', mode);
  for (const [name, min] of Object.entries(MINIMUMS)) {
    const value: unknown = Reflect.get(options, name);
    if (value !== undefined) assertWhole(value, `sandbox.${name}`, { min, max: LIMIT_MAX });
  }
  if (!Array.isArray(execArgv) || execArgv.some((flag) => typeof flag !== "string")) {
    throw invalidOption("sandbox.execArgv", "an array of strings", execArgv);
  }
  const startTimeoutMs = durationWithin(startTimeout, "sandbox.startTimeout", { min: 1, max: LIMIT_MAX });
  const idleTimeoutMs = durationWithin(idleTimeout, "sandbox.idleTimeout", { min: 1, max: Number.MAX_SAFE_INTEGER });
  return { ...options, module: checkedModule(module), mode, startTimeoutMs, idleTimeoutMs };
}

function checkedModule(module: unknown): string {
  if (typeof module === "string" && module !== "") return module;
  const href = (module as { readonly href?: unknown } | undefined)?.href;
  if (typeof href === "string" && href.startsWith("file:")) return href;
  throw new EchoMQError(
    "invalid_handler",
    `A sandboxed worker needs the path or file: URL of a handler module, not ${quote(href ?? module)}`,
  );
}
