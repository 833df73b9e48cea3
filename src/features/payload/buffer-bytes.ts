/**
 * Measures the `Buffer`s in a value before it is serialized.
 *
 * JSON writes a `Buffer` as an array of numbers, which takes eight bytes of heap for each byte. A large one would end
 * the process before its size could be rejected.
 *
 * A getter may compute another value at each call, so none is called, and a buffer behind one is not counted.
 */

/** Deeper data may be a cycle, which `JSON.stringify` reports. */
const DEPTH_MAX = 32;

/** Returns the total length of the buffers, or NaN if the value is too deep to tell. */
export function bufferBytes(value: unknown, depth = 0): number {
  if (typeof value !== "object" || value === null) return 0;
  if (ArrayBuffer.isView(value)) return isExpanded(value) ? value.length : 0;
  if (typeof (value as { toJSON?: unknown }).toJSON === "function") return 0;
  if (depth === DEPTH_MAX) return Number.NaN;
  let bytes = 0;
  for (const item of Array.isArray(value) ? value : storedValues(value)) {
    bytes += bufferBytes(item, depth + 1);
    if (Number.isNaN(bytes)) break;
  }
  return bytes;
}

function storedValues(object: object): unknown[] {
  return Object.keys(object).map((key): unknown => Object.getOwnPropertyDescriptor(object, key)?.value);
}

/** Whether JSON writes each item as a number. An application may have replaced `toJSON`, as with one for base64. */
function isExpanded(view: ArrayBufferView): view is Uint8Array {
  const array = view as Uint8Array & { readonly toJSON?: () => { readonly data?: unknown } | undefined };
  if (typeof array.toJSON !== "function") return "length" in array;
  // Only a `Buffer` has this method. An empty one shows the format at no cost.
  return "readUInt8" in array && Array.isArray(array.toJSON.call(array.subarray(0, 0))?.data);
}
