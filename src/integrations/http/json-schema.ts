/** Converts the API's own validators to JSON Schema. It throws for any rule that it could not express. */

import { EchoMQError } from "../../protocol/errors.ts";

/** A schema or action of Valibot. */
interface Rule {
  readonly type: string;
  readonly pipe?: readonly Rule[];
  readonly entries?: Readonly<Record<string, Rule>>;
  readonly wrapped?: Rule;
  readonly item?: Rule;
  readonly options?: readonly unknown[];
  readonly requirement?: unknown;
  readonly description?: string;
}

/** `parentType` is the type that an action restricts. */
export function jsonSchemaOf(rule: Rule, parentType?: string): object {
  const { type, pipe, entries, wrapped, item, options = [], requirement, description } = rule;
  if (pipe !== undefined) return Object.assign({}, ...pipe.map((part) => jsonSchemaOf(part, type))) as object;
  if (wrapped !== undefined && type.endsWith("optional")) return jsonSchemaOf(wrapped);
  if (item !== undefined) return { type, items: jsonSchemaOf(item) };
  if (entries !== undefined) return { ...objectOf(Object.entries(entries)), additionalProperties: type === "object" };
  if (type === "union") return { anyOf: options.map((option) => jsonSchemaOf(option as Rule)) };
  if (["string", "number", "integer", "boolean"].includes(type)) return { type };
  if (requirement instanceof RegExp) return { pattern: requirement.source };
  const size = parentType === "array" ? "Items" : "Length";
  const keywords = {
    unknown: {},
    // The only custom rule rejects arrays, as the type `object` does.
    custom: {},
    description: { description },
    picklist: { type: "string", enum: options },
    min_value: { minimum: requirement },
    max_value: { maximum: requirement },
    min_length: { [`min${size}`]: requirement },
    max_length: { [`max${size}`]: requirement },
  }[type];
  if (keywords === undefined) throw new EchoMQError("internal", `The validator ${type} has no JSON Schema`);
  return keywords;
}

function objectOf(fields: readonly [string, Rule][]): object {
  return {
    type: "object",
    properties: Object.fromEntries(fields.map(([name, field]) => [name, jsonSchemaOf(field)])),
    required: fields.filter(([, field]) => field.wrapped === undefined).map(([name]) => name),
  };
}
