/** Builds an object schema with each library. A field is a list of allowed strings, and optional if it ends in `?`. */

import { type } from "arktype";
import * as v from "valibot";
import { z } from "zod";

const shapeOf = (fields, oneOf, optional) =>
  Object.fromEntries(
    Object.entries(fields).map(([name, values]) =>
      name.endsWith("?") ? [name.slice(0, -1), optional(oneOf(values))] : [name, oneOf(values)],
    ),
  );

export const Zod = (fields) => z.object(shapeOf(fields, z.enum, z.optional));

export const Valibot = (fields) => v.object(shapeOf(fields, v.picklist, v.optional));

export const ArkType = (fields) =>
  type(Object.fromEntries(Object.entries(fields).map(([name, values]) => [name, type.enumerated(...values)])));
