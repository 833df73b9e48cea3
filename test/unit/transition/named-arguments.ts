/** Turns arguments that are named as in `spec/` into the list that a command is sent with. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Verb } from "../../../src/protocol/verbs.generated.ts";

export type Value = string | number;

/** One repetition of a group in the spec's `rest.groups`, such as `{ id, token }`. */
type Group = Readonly<Record<string, Value>>;

/** A command's arguments by name. The repeated ones are a list, under the spec's name for it or else `rest`. */
export type NamedArguments = Readonly<Record<string, Value | readonly (Value | Group)[] | undefined>>;

interface ArgumentSpec {
  readonly name: string;
  readonly kind: string;
  readonly empty?: boolean;
}

interface CommandSpec {
  readonly verb: Verb;
  readonly args: readonly ArgumentSpec[];
  readonly optional?: readonly ArgumentSpec[];
  readonly rest?: { readonly name?: string; readonly groups?: Readonly<Record<string, readonly string[]>> };
}

const SPEC = join(import.meta.dirname, "../../../spec");

const COMMANDS: ReadonlyMap<Verb, CommandSpec> = new Map(
  readdirSync(SPEC, { recursive: true, encoding: "utf8" })
    .filter((path) => path.includes("/") && path.endsWith(".json"))
    .map((path) => JSON.parse(readFileSync(join(SPEC, path), "utf8")) as CommandSpec)
    .map((command) => [command.verb, command]),
);

/**
 * Returns the values in the order of the spec, up to the last optional one that is given. Any that is left out before
 * that is sent empty.
 *
 * @throws if a name is unknown, or if an argument that cannot be empty is left out.
 */
export function orderedArguments(verb: Verb, named: NamedArguments): Value[] {
  const command = COMMANDS.get(verb)!;
  const { args, optional = [], rest } = command;
  const restName = rest === undefined ? undefined : (rest.name ?? "rest");
  const names = [...args, ...optional].map(({ name }) => name).concat(restName ?? []);
  const unknown = Object.keys(named).find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`${verb} has no argument ${unknown}. It takes: ${names.join(", ")}`);

  const optionalCount = optional.findLastIndex(({ name }) => named[name] !== undefined) + 1;
  const values = [...args, ...optional.slice(0, optionalCount)].map(({ name, kind, empty }) => {
    const value = named[name] ?? (kind === "bytes" || empty === true ? "" : undefined);
    if (value === undefined || typeof value === "object") throw new Error(`${verb} needs one value for ${name}`);
    return value;
  });
  const repeated = restName === undefined ? [] : (named[restName] ?? []);
  if (typeof repeated !== "object") throw new Error(`${verb} needs a list for ${restName}`);
  return values.concat(repeated.flatMap((item) => (typeof item === "object" ? orderedGroup(command, item) : item)));
}

function orderedGroup({ verb, rest }: CommandSpec, group: Group): Value[] {
  const given = Object.keys(group);
  const names = Object.values(rest?.groups ?? {}).find(
    (members) => members.length === given.length && members.every((name) => given.includes(name)),
  );
  if (names === undefined) throw new Error(`${verb} has no group of exactly: ${given.join(", ")}`);
  return names.map((name) => group[name]!);
}
