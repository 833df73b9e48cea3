/** Imports a module that the user has named on the command line. */

import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { loggedHeadline } from "../../core/support/logged-error.ts";
import { CliError } from "../cli-error.ts";
import { printable } from "../terminal/printable.ts";

/**
 * Imports `path`, relative to the working directory. Throws CliError `bad_module` if it is missing or fails to load.
 */
export async function importModule(path: string): Promise<Readonly<Record<string, unknown>>> {
  const file = moduleFile(path);
  if (!existsSync(file)) throw badModule(path, "does not exist; specify the path of a file");
  try {
    return (await import(pathToFileURL(file).href)) as Readonly<Record<string, unknown>>;
  } catch (cause) {
    throw badModule(path, `cannot be loaded: ${loadFailure(cause)}`, cause);
  }
}

/** Resolves a path or `file:` URL. Throws CliError `bad_module` for a folder. */
export function moduleFile(path: string): string {
  const file = path.startsWith("file://") ? fileURLToPath(path) : resolve(path);
  if (existsSync(file) && statSync(file).isDirectory())
    throw badModule(path, "is a folder; specify the path of a file");
  return file;
}

function loadFailure(cause: unknown): string {
  if (!(cause instanceof Error)) return loggedHeadline(cause);
  if (Reflect.get(cause, "code") === "ERR_UNKNOWN_FILE_EXTENSION") {
    return `${cause.message}. Compile it, or set a loader, as in NODE_OPTIONS="--import tsx"`;
  }
  // The stack shows the failing line in the user's module, except for a syntax error in an ES module.
  const text = (cause.stack ?? cause.message).replaceAll(/\n +at .*\bnode:internal\/.*/g, "");
  return cause instanceof SyntaxError ? `${text}\nCheck that the file is UTF-8, and run node --check on it.` : text;
}

export function badModule(path: string, what: string, cause?: unknown): CliError {
  return new CliError("failed", `the module ${printable(path)} ${what}`, { code: "bad_module", cause });
}
