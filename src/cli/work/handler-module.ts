/**
 * Loads the handler module for `echomq work`. It is validated here so that errors occur before any port is opened.
 */

import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { defaultExport } from "../../features/worker/handler/default-export.ts";
import { HandlerTable } from "../../features/worker/handler/handler-table.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { CliError } from "../cli-error.ts";
import { printable } from "../terminal/printable.ts";

/** A handler, called with a job and a context. */
export type ModuleHandler = (...args: unknown[]) => unknown;

/** A single handler, or handlers by job name. */
export type ModuleHandlers = ModuleHandler | Readonly<Record<string, ModuleHandler>>;

/**
 * Loads the handlers from `path`, relative to the working directory.
 *
 * @throws CliError `bad_module` if the file is missing or fails to load, or its default export is neither a function
 * nor an object of functions.
 */
export async function loadHandler(path: string): Promise<ModuleHandlers> {
  const file = moduleFile(path);
  if (!existsSync(file)) throw badModule(path, "does not exist; specify the path of a file");
  let exported: unknown;
  try {
    exported = defaultExport(await import(pathToFileURL(file).href));
  } catch (cause) {
    throw badModule(path, `cannot be loaded: ${loadFailure(cause)}`, cause);
  }
  if (typeof exported !== "function" && (typeof exported !== "object" || exported === null)) {
    throw badModule(path, `has no function as its default export: ${FORMS}`);
  }
  tableOf(exported, path);
  return exported as ModuleHandlers;
}

/** Resolves a path or `file:` URL. Throws CliError `bad_module` for a folder. */
export function moduleFile(path: string): string {
  const file = path.startsWith("file://") ? fileURLToPath(path) : resolve(path);
  if (existsSync(file) && statSync(file).isDirectory())
    throw badModule(path, "is a folder; specify the path of a file");
  return file;
}

function loadFailure(cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause);
  if (Reflect.get(cause, "code") === "ERR_UNKNOWN_FILE_EXTENSION") {
    return `${cause.message}. Compile it, or set a loader, as in NODE_OPTIONS="--import tsx"`;
  }
  // The stack shows the failing line in the user's module, except for a syntax error in an ES module.
  const text = (cause.stack ?? cause.message).replaceAll(/\n +at .*\bnode:internal\/.*/g, "");
  return cause instanceof SyntaxError ? `${text}\nCheck that the file is UTF-8, and run node --check on it.` : text;
}

/** Validates the export by building a handler table. Throws CliError `bad_module` if it is invalid. */
function tableOf(exported: unknown, path: string): HandlerTable {
  try {
    return new HandlerTable(exported);
  } catch (error) {
    if (!isEchoMQError(error, "invalid_handler")) throw error;
    throw badModule(path, `has an invalid default export: ${error.message}; ${FORMS}`, error);
  }
}

const FORMS = "export default async (job, context) => { … }, or export default { name: async (job, context) => { … } }";

function badModule(path: string, what: string, cause?: unknown): CliError {
  return new CliError("failed", `the module ${printable(path)} ${what}`, { code: "bad_module", cause });
}
