import * as fc from "fast-check";
import { expect, it } from "vitest";
import { json, PayloadCodec } from "../../../../src/features/payload/payload-codec.ts";
import { withCompression } from "../../../../src/integrations/codec/index.ts";
import { encodeText, previewOf } from "../../../../src/integrations/dashboard/payload-text.ts";
import { bytesOf } from "../../../../src/protocol/bytes.ts";

const plain = new PayloadCodec();

it("formats like JSON.stringify, and saving the text restores the bytes", async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ stringUnit: "binary" }), async (value) => {
      const stored = bytesOf(JSON.stringify(value));
      const { text } = await previewOf(stored, plain, false);
      expect(text).toBe(JSON.stringify(value, null, 2));
      expect(await encodeText(text, plain)).toBe(stored);
    }),
  );
});

it.each([
  '{"a":[{"TOKEN":{"b":["secret",{}],"c":"secret"}}]}',
  '{"\\u0074oken":"\\"secret"}',
  "token=secret",
  '"charging card secret"',
  `{"token":"${"secret".repeat(20_000)}"}`,
])("redacts nested, escaped, truncated and text values (%#)", async (stored) => {
  const { text } = await previewOf(stored, plain, ["token"]);
  expect(text).toContain("[redacted]");
  expect(text).not.toContain("secret");
});

it("bounds the preview of deeply nested JSON", async () => {
  const { text, kind } = await previewOf("[".repeat(20_000) + "]".repeat(20_000), plain, false);
  expect([text.length, kind]).toEqual([65_536, "truncated"]);
});

it("reads an encoded payload only with its codec, and rejects to round a number", async () => {
  const codec = new PayloadCodec(withCompression(json));
  const text = JSON.stringify("a".repeat(9000));
  const stored = await encodeText(text, codec);
  expect(await previewOf(stored, codec, false)).toMatchObject({ text, kind: "json" });
  expect(await previewOf(stored, plain, false)).toMatchObject({ kind: "unreadable" });
  await expect(encodeText("9007199254740993", codec)).rejects.toMatchObject({ code: "invalid_payload" });
});

it.each(["1.234567890123456789e18", "99999999999999.99", "-99999999999999.99", "-9007199254740993", "1e-400"])(
  "rejects %s, which would be rounded, and suggests it as a string",
  async (number) => {
    await expect(encodeText(`{"a":[${number}]}`, plain)).rejects.toThrow(`write it as a string, "${number}"`);
  },
);

it.each(["0", "-0.0", "19.990", "1E+21", "0.10000000000000001", "5e-324", '"99999999999999.99"'])(
  "accepts %s, which loses no digit",
  async (number) => expect(await encodeText(number, plain)).toBe(number),
);
