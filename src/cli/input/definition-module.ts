/** The option `--definitions`: loads the queue definitions that a module exports. */

import { Option } from "commander";
import { definitionOf, type UntypedQueue } from "../../features/job/definition.ts";
import { CliError } from "../cli-error.ts";
import type { CommandContext } from "../command-context.ts";
import { printable } from "../terminal/printable.ts";
import { badModule, importModule } from "./user-module.ts";

/** The parsed option. */
export interface DefinitionsFlag {
  readonly definitions?: string;
}

export function definitionsOption(): Option {
  return new Option("--definitions <module>", "path of a module that exports the results of defineQueue");
}

/**
 * Returns the module's definitions, or `undefined` without the option. Each is an export, or a member of the default
 * export.
 *
 * @throws CliError `bad_module`.
 */
export async function loadDefinitions(
  { definitions: path }: DefinitionsFlag,
  context: CommandContext,
): Promise<UntypedQueue[] | undefined> {
  if (path === undefined) return undefined;
  context.noteUserCode();
  const module = await importModule(path);
  const exports: unknown[] = [
    ...Object.values(module),
    ...Object.values((module["default"] ?? {}) as Record<string, unknown>),
  ];
  // Handlers and jobs carry a definition too, but only the definition itself is frozen.
  const isDefinition = (value: unknown): value is UntypedQueue =>
    definitionOf(value) !== undefined && Object.isFrozen(value);
  const found = [...new Set(exports.filter(isDefinition))];
  if (found.length === 0) throw badModule(path, "exports no queue definition: export const mail = defineQueue(…)");
  const twice = found.find(({ name }, at) => found.findIndex((other) => other.name === name) < at);
  if (twice !== undefined) throw badModule(path, `has two definitions of the queue ${printable(twice.name)}`);
  return found;
}

/** Returns a queue's definition, or its name if there are no definitions. Throws CliError `usage` if they lack it. */
export function queueIn(definitions: readonly UntypedQueue[] | undefined, name: string): string | UntypedQueue {
  if (definitions === undefined) return name;
  const found = definitions.find((each) => each.name === name);
  if (found !== undefined) return found;
  const known = definitions.map((each) => each.name).join(", ");
  throw new CliError("usage", printable(`the definitions have no queue ${name}; they have ${known}`));
}
