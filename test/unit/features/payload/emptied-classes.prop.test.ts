/** The check for lost contents, on generated values. */

import fc from "fast-check";
import { expect, it } from "vitest";
import { emptiedClasses, OBJECTS_MAX } from "../../../../src/features/payload/emptied-classes.ts";

class Rows extends Array<unknown> {}

/** Puts a value inside arrays and objects, beside other JSON. */
const nesting = fc
  .array(fc.tuple(fc.boolean(), fc.jsonValue({ maxDepth: 1 })), { maxLength: 5 })
  .map(
    (levels) => (value: unknown) =>
      levels.reduce((inner, [isArray, other]) => (isArray ? [other, inner] : { other, inner }), value),
  );

it("never lists the keys of a long array, which would take a string for each item", () => {
  const ownKeys = () => expect.fail("The keys were listed");
  const long = (type: typeof Rows, last: unknown) =>
    new Proxy(Object.assign(new type(), { [OBJECTS_MAX]: last }), { ownKeys });
  fc.assert(
    fc.property(nesting, fc.constantFrom(Array, Rows), (nest, type) => {
      const classes = emptiedClasses(nest(long(type, new FormData())), nest(long(Array, {})));
      expect([...classes]).toEqual(["FormData"]);
    }),
    { numRuns: 5 },
  );
});
