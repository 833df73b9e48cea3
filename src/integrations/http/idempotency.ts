/** How an `Idempotency-Key` is stored. */

import { createHash } from "node:crypto";

export const IDEMPOTENCY_TTL = "24h";

const PIECE_LENGTH = 16_384;

/**
 * 132 bits that do not depend on the order of object keys, which some languages change on every encoding. `value` is
 * parsed JSON. It is hashed piece by piece, because a sorted copy of a large body can exhaust a small heap.
 */
export function digest(value: unknown): string {
  const hash = createHash("sha256");
  let piece = "";
  writeSorted(value, (text) => {
    piece += text;
    if (piece.length < PIECE_LENGTH) return;
    hash.update(piece);
    piece = "";
  });
  return hash.update(piece).digest("base64url").slice(0, 22);
}

/** A retry can reach a server of another release, so this text must never change. */
function writeSorted(value: unknown, write: (text: string) => void): void {
  if (typeof value !== "object" || value === null) return write(JSON.stringify(value));
  if (Array.isArray(value)) {
    write("[");
    for (const [at, item] of value.entries()) {
      if (at > 0) write(",");
      writeSorted(item, write);
    }
    return write("]");
  }
  write("{");
  for (const [at, key] of sortedKeys(value).entries()) {
    write(`${at > 0 ? "," : ""}${JSON.stringify(key)}:`);
    writeSorted((value as Record<string, unknown>)[key], write);
  }
  write("}");
}

/** Array indices come first and in numeric order, as in every JavaScript object. The other keys are sorted. */
function sortedKeys(object: object): string[] {
  const keys = Object.keys(object);
  const isIndex = (key: string): boolean => /^(?:0|[1-9]\d*)$/.test(key) && Number(key) < 2 ** 32 - 1;
  return keys.filter(isIndex).concat(keys.filter((key) => !isIndex(key)).sort());
}
