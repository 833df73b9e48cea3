/** How an `Idempotency-Key` is stored. */

import { createHash } from "node:crypto";

export const IDEMPOTENCY_TTL = "24h";

/** 132 bits that do not depend on the order of object keys, which some languages change on every encoding. */
export function digest(value: unknown): string {
  const sorted = (_: string, part: unknown): unknown =>
    typeof part !== "object" || part === null || Array.isArray(part)
      ? part
      : Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)));
  return createHash("sha256").update(JSON.stringify(value, sorted)).digest("base64url").slice(0, 22);
}
