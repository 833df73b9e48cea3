/** The check for lost contents, on generated values. */

import { deserialize, serialize } from "node:v8";
import fc from "fast-check";
import { expect, it } from "vitest";
import { emptiedClasses, OBJECTS_MAX } from "../../../../src/features/payload/emptied-classes.ts";
import { type Codec, PayloadCodec } from "../../../../src/features/payload/payload-codec.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";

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

const CODECS: Record<string, Codec | undefined> = {
  json: undefined,
  text: { name: "text", encode: JSON.stringify, decode: (bytes): unknown => JSON.parse(Buffer.from(bytes).toString()) },
  v8: { name: "v8", encode: serialize, decode: deserialize },
};

/** A value, and the class that JSON loses of it. */
const leaf = fc.oneof(
  fc.uint8Array().map((bytes) => ({ value: Buffer.from(bytes), lost: ["Buffer"] })),
  fc.constant({ value: new Date(Number.NaN), lost: ["Invalid Date"] }),
  fc.date({ noInvalidDate: true }).map((value) => ({ value, lost: [] })),
  fc.constantFrom(null, { type: "Buffer", data: [1] }).map((value) => ({ value, lost: [] })),
);

it.each(Object.keys(CODECS))("with the codec %s, reports each loss once, and stores the same bytes", async (name) => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.tuple(nesting, leaf)), async (payloads) => {
      const { logger, clock } = createTestPorts();
      const [checking, plain] = [new PayloadCodec(CODECS[name], logger), new PayloadCodec(CODECS[name])];
      for (const [nest, { value }] of payloads) {
        const data = nest(value);
        expect(checking.encode(data, 1e6)).toBe(plain.encode(data, 1e6));
      }
      await clock.settle();
      const lost = name === "v8" ? [] : [...new Set(payloads.flatMap(([, each]) => each.lost))];
      expect(logger.messages("warn").map((text) => /instance of "(.*?)"/.exec(text)?.[1])).toEqual(lost);
    }),
    { numRuns: 30 },
  );
});
