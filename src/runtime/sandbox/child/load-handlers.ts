/** Imports and checks the handler module inside a sandbox. */

import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { extname } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { runInNewContext } from "node:vm";
import { definitionFor } from "../../../features/job/definition.ts";
import { defaultExport } from "../../../features/worker/handler/default-export.ts";
import { HandlerTable } from "../../../features/worker/handler/handler-table.ts";
import { quote } from "../../../protocol/quote.ts";
import type { ServedQueue } from "../messages.ts";

/** The first file and line in a stack. The async frames are this file's own. */
const LOCATION = /^(?: +at (?!async )(?:(?:(?! \().)* \()?)?((?:file:|\/|\\\\|[A-Za-z]:[\\/]).*?:\d+)(?::\d+)?\)?$/m;

/** What a sandbox uses of the module. */
interface HandlerExports {
  readonly handlers: HandlerTable;
  readonly onExit: (() => unknown) | undefined;
}

/** Rejects with the reason why the module is unusable. */
export async function loadHandlers(url: string, queue: ServedQueue): Promise<HandlerExports> {
  const given = fileURLToPath(url);
  // TypeScript programs refer to a module by its compiled name, even when a loader runs the source.
  const path = [given, given.replace(/\.([cm]?)js$/, ".$1ts")].find((file) => existsSync(file));
  if (path === undefined) throw new Error(`${given} does not exist`);
  const module = await importModule(path === given ? url : pathToFileURL(path).href, path).catch(throwWithLocation);
  const exported = defaultExport(module);
  if (exported === undefined) throw new Error("it has no default export. Add export default async (job) => { … }");
  const handlers = new HandlerTable(exported);
  assertFits(queue, exported, handlers);
  return { handlers, onExit: exitHookOf(module) };
}

/** The worker validates data, and the module gives workflows their version, so both need the definition. */
function assertFits({ name, defined }: ServedQueue, exported: unknown, handlers: HandlerTable): void {
  const isDefined = definitionFor(name, exported) !== undefined;
  if (isDefined && defined === undefined)
    throw new Error("its handlers come from a definition. Give the worker that definition in place of the name");
  if (!isDefined && defined?.hasWorkflows === true)
    throw new Error("the queue's definition has workflows. Write export default definition.handlers({ … })");
  const missing = defined?.jobNames.find((job) => !handlers.has(job));
  if (missing !== undefined) throw new Error(`it has no handler for the job ${quote(missing)}`);
}

/** Node.js cannot see every named export of a CommonJS module, but has them all in `default`. */
function exitHookOf(module: unknown): (() => unknown) | undefined {
  interface Exports {
    readonly onSandboxExit?: unknown;
    readonly default?: Exports;
  }
  const hook = (module as Exports).onSandboxExit ?? (module as Exports).default?.onSandboxExit;
  return typeof hook === "function" ? (hook as () => unknown) : undefined;
}

async function importModule(url: string, path: string): Promise<unknown> {
  try {
    return (await import(url)) as unknown;
  } catch (cause) {
    if ((cause as { code?: unknown } | undefined)?.code !== "ERR_UNKNOWN_FILE_EXTENSION") throw cause;
    // Some loaders, such as ts-node/register, only hook require().
    const require = createRequire(url);
    if (extname(path) !== ".js" && extname(path) in require.extensions) return { default: require(path) as unknown };
    (cause as Error).message += ". Compile it, or start Node.js with a loader such as --import tsx";
    throw cause;
  }
}

/** Adds the file and line to the message, because the fault may be in any file that the module imports. */
function throwWithLocation(error: unknown): never {
  if (!(error instanceof Error)) throw error;
  try {
    // Node.js adds the location of an ES module's syntax error to the stack only when the error leaves a script.
    if (error instanceof SyntaxError) runInNewContext("throw error", { error });
  } catch {
    // The same error.
  }
  const location = LOCATION.exec(error.stack ?? "")?.[1];
  throw location === undefined ? error : new Error(`${error.message} (${location})`, { cause: error });
}
