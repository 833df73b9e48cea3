/** Describes a schema mismatch for logs and stored errors. Validators such as Valibot quote the values they reject. */

import { EchoMQError, isEchoMQError } from "./errors.ts";

const PATHS_SHOWN = 10;
const ISSUES_READ = 10_000;

interface Issue {
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** Returns a message that names only the rejected paths, or `undefined` for any other error. Never throws. */
export function mismatchText(thrown: unknown, format = (path: string): string => path): string | undefined {
  try {
    if (isEchoMQError(thrown, "invalid_bulk")) return mismatchText(thrown.cause, format);
    if (!isEchoMQError(thrown, "invalid_payload") || !("issues" in thrown.details)) return undefined;
    const { issues, path } = thrown.details;
    // Issues that hold functions cannot leave a sandbox, but the first one's path can.
    const all = Array.isArray(issues) ? Array.from(issues.slice(0, ISSUES_READ), pathText) : [String(path)];
    const paths = [...new Set(all.map(format))].map((each) => each || "its top level");
    const more = paths.length > PATHS_SHOWN ? " and more" : "";
    return `The payload does not match its schema at ${paths.slice(0, PATHS_SHOWN).join(", ")}${more}`;
  } catch {
    return undefined;
  }
}

/**
 * Returns a copy of a mismatch that is safe to print, and any other value as it is. The copy has the same `details`,
 * but loggers skip them, because they are not enumerable.
 */
export function withoutRejectedValues(thrown: unknown): unknown {
  const message = mismatchText(thrown);
  if (message === undefined || !isEchoMQError(thrown)) return thrown;
  const { code, details, cause, stack = "" } = thrown;
  const copy = new EchoMQError(code, message, { details, cause: withoutRejectedValues(cause) });
  if (stack.includes(thrown.message)) copy.stack = stack.replace(thrown.message, () => message);
  return Object.defineProperty(copy, "details", { enumerable: false });
}

/** Formats an issue's path with dots, as in `to.0.address`. */
export function pathText(issue: Issue | undefined): string {
  return Array.from(issue?.path ?? [], (part) => String(typeof part === "object" ? part.key : part)).join(".");
}
