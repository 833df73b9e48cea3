/** Reads the schemas of replies in `spec/` (docs/internals/replies.md), for all the generators that use them. */

/** Classifies a schema. `other` is a reply that decoders pass on as it is. */
export function kindOf(schema) {
  if (schema.anyOf !== undefined) return "anyOf";
  if (schema.codes !== undefined) return "codes";
  if (schema.flag === true) return "flag";
  if (schema.enum?.every((value) => typeof value === "string")) return "words";
  if (schema.flatItems !== undefined) return isTuple(schema.flatItems) ? "flat" : "other";
  if (isTuple(schema)) return "tuple";
  if (schema.items !== undefined) return schema.pairs === true ? "pairs" : "list";
  if (schema.type === "integer" || schema.type === "string") return schema.type;
  if (String(schema.type) === "string,integer") return "string";
  return String(schema.type) === "string,null" ? "nullable" : "other";
}

/** Whether a schema is a list whose items each have a name and a position. */
export function isTuple(schema) {
  return schema.prefixItems?.every(({ title }) => title !== undefined) === true;
}

/** The name and value of a tuple's first item, if that is a single code that identifies the tuple's form. */
export function taggedCode(schema) {
  const codes = Object.entries(schema.prefixItems?.[0]?.codes ?? {});
  return codes.length === 1 ? codes[0] : undefined;
}

/** Returns the schema that `sameAs` refers to: a command's reply, such as `SREAD`, or an item, such as `TURN.jobs`. */
function referredSchema(reference, commands) {
  const [verb, title] = reference.split(".");
  const reply = commands.find((command) => command.verb === verb)?.reply;
  const schema = title === undefined ? reply : reply?.prefixItems?.find((item) => item.title === title);
  if (schema === undefined) throw new Error(`"sameAs": "${reference}" names no reply or item in spec/`);
  return schema;
}

/** Removes the names and descriptions from a schema. What remains is the `ReplySchema` of the conformance suite. */
export function withoutNames(schema, commands) {
  if (schema.sameAs !== undefined) return withoutNames(referredSchema(schema.sameAs, commands), commands);
  if (schema.codes !== undefined) return { enum: Object.values(schema.codes) };
  if (schema.flag === true) return { enum: [0, 1] };
  const result = {};
  for (const [keyword, value] of Object.entries(schema)) {
    if (["anyOf", "prefixItems"].includes(keyword)) result[keyword] = value.map((one) => withoutNames(one, commands));
    else if (["items", "flatItems", "rest"].includes(keyword)) result[keyword] = withoutNames(value, commands);
    else if (!["title", "description", "pairs", "$defs"].includes(keyword)) result[keyword] = value;
  }
  return result;
}

/**
 * Lists a schema and all the schemas inside it as `{ schema, path, position }`. `path` has the names of the enclosing
 * items, where `[]` marks each item of a list, and `position` is the place in a tuple.
 */
export function partsOf(schema, path = [], position) {
  const tag = taggedCode(schema);
  const inner = tag === undefined ? path : [...path, tag[0]];
  const each = [...path.slice(0, -1), `${path.at(-1) ?? ""}[]`];
  return [
    { schema, path, position },
    ...(schema.anyOf ?? []).flatMap((one) => partsOf(one, path)),
    ...(schema.prefixItems ?? []).flatMap((item, at) => partsOf(item, [...inner, item.title], at)),
    ...(schema.rest === undefined ? [] : partsOf(schema.rest, [...path, schema.rest.title], schema.prefixItems.length)),
    ...[schema.items, schema.flatItems].flatMap((item) => (item === undefined ? [] : partsOf(item, each))),
    ...Object.entries(schema.$defs ?? {}).flatMap(([name, one]) => partsOf(one, [name])),
  ];
}
