/** Writes JSON in the shape of a schema, for an operator to fill in. It need not be valid yet. */

import type { StandardSchema } from "../../features/payload/schema.ts";

/** The keywords that are used. */
interface JsonSchema {
  readonly type?: string | readonly string[];
  readonly default?: unknown;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly JsonSchema[];
  readonly oneOf?: readonly JsonSchema[];
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
}

const EMPTY: Readonly<Record<string, unknown>> = { string: "", number: 0, integer: 0, boolean: false, array: [] };

/** Returns `undefined` unless the schema's library implements Standard JSON Schema, and can describe this schema. */
export function schemaExample(schema: StandardSchema | undefined): string | undefined {
  const standard = schema?.["~standard"] as { jsonSchema?: { input(options: object): JsonSchema } } | undefined;
  try {
    const described = standard?.jsonSchema?.input({ target: "draft-2020-12" });
    return described && JSON.stringify(exampleOf(described), undefined, 2);
  } catch {
    return undefined;
  }
}

/** An optional field without a default is left out, because an empty value would mean something else. */
function exampleOf(schema: JsonSchema): unknown {
  const { properties = {}, required = [] } = schema;
  const [choice] = schema.anyOf ?? schema.oneOf ?? [];
  const [type = ""] = [schema.type ?? []].flat();
  const given = schema.default ?? schema.const ?? schema.enum?.[0];
  if (given !== undefined) return given;
  if (choice !== undefined) return exampleOf(choice);
  if (type !== "object") return EMPTY[type] ?? null;
  const fields = Object.entries(properties).filter(
    ([name, field]) => required.includes(name) || field.default !== undefined,
  );
  return Object.fromEntries(fields.map(([name, field]) => [name, exampleOf(field)]));
}
