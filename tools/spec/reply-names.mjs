/** Writes bounds, reply codes, reply items and argument letters as constants, and replies as reference tables. */

import { kindOf, partsOf } from "./reply-schema.mjs";
import { HEADER } from "./text.mjs";

/** `src/transition/spec-names.generated.ts` */
export function namesModule(commands) {
  const groups = commands.map(constantsOf).filter((lines) => lines.length > 0);
  return `${HEADER}
// Bounds, reply codes, item positions (\`_ITEM_\`), argument letters (\`_LETTER_\`) and their order (\`_LETTERS\`).
// They are separate constants, which the Lua build and bundlers inline. See docs/protocol/command-reference.md.

${groups.map((lines) => lines.join("\n")).join("\n\n")}
`;
}

/** The upper bound of each argument that has one of its own, and of the number of repeated arguments. */
function boundsOf({ args, optional = [], rest }) {
  return [...args, ...optional, { name: "rest", max: rest?.max }]
    .filter(({ max }) => max > 1 && max < Number.MAX_SAFE_INTEGER)
    .map(({ name, max }) => [[name, "max"], max]);
}

function constantsOf(command) {
  const { verb, reply, letters = {}, constants: named = {} } = command;
  const constants = [...boundsOf(command), ...Object.entries(named).map(([name, value]) => [[name], value])];
  for (const { schema, path, position } of partsOf(reply)) {
    const codes = Object.entries(schema.codes ?? {});
    // The code that identifies a tuple's form needs no prefix, because it is the outcome of the command.
    const prefix = position === 0 && codes.length === 1 ? [] : path.slice(-1);
    for (const [name, value] of codes) constants.push([[...prefix, name], value]);
    if (path.length === 1 && position !== undefined) constants.push([["item", ...path], position]);
  }
  for (const [letter, { name }] of Object.entries(letters)) constants.push([["letter", name], letter]);
  if (Object.keys(letters).length > 0) constants.push([["letters"], Object.keys(letters).join("")]);
  const nameOf = (words) => words.join("_").replaceAll("[]", "").replaceAll(/[A-Z]/g, "_$&").toUpperCase();
  return constants.map(([words, value]) => `export const ${verb}_${nameOf(words)} = ${JSON.stringify(value)};`);
}

/** The rows of a reply's table in the reference: name, position, values and meaning. */
export function replyRows(reply) {
  return partsOf(reply)
    .filter(({ schema, position }) => position !== undefined || schema.description !== undefined || schema.sameAs)
    .map(({ schema, path, position }) => {
      const isRest = partsOf(reply).some((part) => part.schema.rest === schema);
      return [
        `\`${path.join(".") || (schema.title ?? "reply")}\``,
        position === undefined ? "" : `${position}${isRest ? " …" : ""}`,
        valuesOf(schema),
        schema.description ?? "",
      ];
    });
}

/** Describes the values that a schema allows. */
export function valuesOf(schema) {
  if (schema.sameAs !== undefined) return `as in \`${schema.sameAs}\``;
  switch (kindOf(schema)) {
    case "codes":
      return Object.entries(schema.codes)
        .map(([name, value]) => (name === value ? `\`${name}\`` : `${value} (\`${name}\`)`))
        .join(", ");
    case "flag":
      return "1 (yes) or 0";
    case "words":
      return schema.enum.map((word) => (word === "" ? "empty" : `\`${word}\``)).join(", ");
    case "pairs":
      return "flat list of pairs";
    case "flat":
      return `flat list of ${schema.flatItems.prefixItems.length} items for each ${schema.flatItems.title}`;
    case "list":
      return `list, each: ${valuesOf(schema.items)}`;
    case "tuple": {
      const lengths = (schema.lengths ?? [schema.prefixItems.length]).join(", ").replace(/, (?=\d+$)/, " or ");
      if (schema.rest === undefined) return `list of ${lengths} items`;
      return `list of ${schema.prefixItems.length} or more items${schema.lengths?.includes(0) ? ", or empty" : ""}`;
    }
    case "anyOf":
      return [...new Set(schema.anyOf.map(valuesOf))].join("; or ");
    default:
      return (
        schema.enum?.join(", ") ??
        [schema.type ?? "any"].flat().join(" or ").replace("array", "list").replace("null", "nil")
      );
  }
}
