/** Bytes in JSON, which have the form that `Buffer` gives them: `{ "type": "Buffer", "data": [37, 80] }`. */

import { bufferOf } from "../../protocol/bytes.ts";

/** The stored form of bytes. */
export interface JsonBytes {
  readonly type: "Buffer";
  readonly data: readonly number[];
}

/**
 * Whether a value is stored as {@link JsonBytes}. An application may have chosen another form with its own `toJSON`.
 */
export function isBytes(value: object): value is Uint8Array {
  // A test runner's `Uint8Array` can be that of another realm.
  if (!ArrayBuffer.isView(value) || Object.prototype.toString.call(value) !== "[object Uint8Array]") return false;
  const array = value as Uint8Array & { readonly toJSON?: () => { readonly data?: unknown } | undefined };
  if (typeof array.toJSON !== "function") return true;
  // Only a `Buffer` has this method. An empty one shows the format at no cost.
  return "readUInt8" in array && Array.isArray(array.toJSON.call(array.subarray(0, 0))?.data);
}

export function jsonBytes(bytes: Uint8Array & { readonly toJSON?: () => JsonBytes }): JsonBytes {
  return bytes.toJSON?.() ?? { type: "Buffer", data: Array.from(bytes) };
}

/**
 * Turns the bytes in a parsed or cloned value into `Buffer`s, in place.
 *
 * @param seen an empty set, if the value may have shared parts.
 */
export function withBuffers(value: unknown, seen?: Set<object>): unknown {
  const root = [value];
  // Another producer's JSON can be nested too deeply for recursion.
  const open: object[] = [root];
  for (let owner = open.pop(); owner !== undefined; owner = open.pop()) {
    if (seen?.has(owner) === true) continue;
    seen?.add(owner);
    for (const key of Array.isArray(owner) ? owner.keys() : Object.keys(owner)) {
      const member: unknown = Reflect.get(owner, key);
      if (typeof member !== "object" || member === null) continue;
      if (member instanceof Uint8Array) Reflect.set(owner, key, bufferOf(member));
      else if (isJsonBytes(member)) Reflect.set(owner, key, bufferOf(Uint8Array.from(member.data)));
      else if (Array.isArray(member) || Reflect.getPrototypeOf(member) === Object.prototype) open.push(member);
    }
  }
  return root[0];
}

function isJsonBytes(object: object): object is JsonBytes {
  const { type, data } = object as { readonly type?: unknown; readonly data?: unknown };
  const isByte = (item: unknown): boolean => typeof item === "number" && item === (item & 0xff);
  return type === "Buffer" && Array.isArray(data) && Object.keys(object).length === 2 && data.every(isByte);
}
