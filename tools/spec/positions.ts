/**
 * Names the positions of each command's keys and arguments, such as `SPARK_ARG.due`. The Lua and Rust builds compile
 * the transitions with numbers in their place, so a name costs nothing there.
 */

import type { Command, Named } from "./read-spec.ts";
import { HEADER } from "./text.mjs";

type Table = [name: string, positions: string[]];

const camel = (name: string): string => name.replaceAll(/_(\w)/g, (_, letter: string) => letter.toUpperCase());

/** Returns the names in each table, in the order of their positions. */
export function positionTables(commands: readonly Command[]): Map<string, string[]> {
  const namesOf = (items: readonly Named[]): string[] => items.map(({ name }) => camel(name));
  const tables = commands.flatMap(({ verb, keys, moreKeys, args, optional = [], rest }): Table[] => [
    [`${verb}_KEY`, [...namesOf(keys), ...(moreKeys ? [nameOfMoreKeys(moreKeys)] : [])]],
    [`${verb}_ARG`, [...namesOf([...args, ...optional]), ...(rest ? ["rest"] : [])]],
    ...Object.entries(rest?.groups ?? {}).map(
      ([group, names]): Table => [`${verb}_${group.toUpperCase()}`, names.map(camel)],
    ),
  ]);
  return new Map(tables.filter(([, names]) => names.length > 0));
}

/** One optional key is named after its type. The base key's type is empty. */
function nameOfMoreKeys(types: readonly string[]): string {
  const [type = ""] = types;
  return types.length === 1 && /^\w*$/.test(type) ? type || "base" : "more";
}

/** `src/transition/positions.generated.ts` */
export function positionsModule(commands: readonly Command[]): string {
  const lines = [...positionTables(commands)].map(
    ([table, names]) => `export const ${table} = { ${names.map((name, at) => `${name}: ${at}`).join(", ")} } as const;`,
  );
  return `${HEADER}
// The positions of keys and arguments. Further keys start at \`more\`, and repeated arguments at \`rest\`.
// The other tables hold offsets within a repeated group.

${lines.join("\n")}
`;
}
