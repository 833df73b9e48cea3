/** The advice for a CSV row that fails its schema, with real validators. */

import * as v from "valibot";
import { expect, it } from "vitest";
import { z } from "zod";
import { schemaAdvice } from "../../../../../src/cli/input/csv/schema-advice.ts";
import { type StandardSchema, validated } from "../../../../../src/features/payload/schema.ts";

const COLUMNS = '. The columns are "Tenant", "seats"';
const textAdvice = (schema: string) =>
  `. CSV cells are text: convert them in the schema, as ${schema} does, or use JSON Lines`;
const TEXT = textAdvice("z.string().min(1).pipe(z.coerce.number())");

const adviceFor = (schema: StandardSchema, row: object) =>
  validated(schema, row).catch((error) => schemaAdvice(error, row));

it.each<[string, StandardSchema, string]>([
  ["missing fields", z.object({ tenant: z.string(), age: z.number() }), COLUMNS],
  ["a number", z.object({ seats: z.int() }), TEXT],
  ["a number with a custom message", z.object({ seats: z.number("How many?") }), TEXT],
  ["a boolean", z.object({ seats: z.boolean() }), textAdvice("z.stringbool()")],
  ["a boolean with a custom message", z.object({ seats: z.boolean("Any?") }), textAdvice("z.stringbool()")],
  ["a rule for the whole row", z.object({}).refine(() => false), ""],
  ["both mistakes in Valibot", v.object({ tenant: v.string(), seats: v.number() }), COLUMNS + TEXT],
  ["text that is no number", z.object({ Tenant: z.coerce.number() }), ""],
  ["a converted number that is too small", z.object({ seats: z.coerce.number().min(5) }), ""],
  ["another invalid value", z.object({ seats: z.string().min(5, "Invalid phone number") }), ""],
])("advises on %s", async (_, schema, advice) => {
  expect(await adviceFor(schema, { Tenant: "acme", seats: "3" })).toBe(advice);
});

it.each([
  [30, /"c30"$/],
  [31, /"c30" and more$/],
])("names 30 of %d columns", async (length, ending) => {
  const row = Object.fromEntries(Array.from({ length }, (_, at) => [`c${at + 1}`, ""]));
  expect(await adviceFor(z.object({ tenant: z.string() }), row)).toMatch(ending);
});

it("the advised conversions misread neither an empty cell nor false", () => {
  const schema = z.object({ seats: z.string().min(1).pipe(z.coerce.number()), active: z.stringbool() });
  expect(schema.parse({ seats: "3", active: "FALSE" })).toEqual({ seats: 3, active: false });
  expect(schema.safeParse({ seats: "", active: "true" }).success).toBe(false);
});
