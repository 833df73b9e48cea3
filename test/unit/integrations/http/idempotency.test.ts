import { createHash } from "node:crypto";
import { expect, it } from "vitest";
import { digest } from "../../../../src/integrations/http/idempotency.ts";

/** How 0.5.0 computed it. A retry can reach a server of either release. */
function released(value: unknown): string {
  const sorted = (_: string, part: unknown): unknown =>
    typeof part !== "object" || part === null || Array.isArray(part)
      ? part
      : Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)));
  return createHash("sha256").update(JSON.stringify(value, sorted)).digest("base64url").slice(0, 22);
}

it.each([
  '[{"b":{"y":1,"x":null},"10":1,"__proto__":2,"9":3,"B":[],"":{},"toJSON":-0}]',
  '{"4294967295":1,"4294967294":2,"01":3,"-1":4,"0":5,"1.5":6,"\\ud800\\"":"é😀"}',
  JSON.stringify(Array.from({ length: 5000 }, (_, at) => ({ b: "😀", a: at }))),
])("is the digest of earlier releases (%#)", (text) => {
  const value: unknown = JSON.parse(text);
  expect(digest(value)).toBe(released(value));
});
