/** Encodes and concatenates the byte chunks of an export. */

// Available in every runtime, but missing from the ECMAScript typings.
declare const TextEncoder: new () => { encode(text: string): Uint8Array };
const encoder = new TextEncoder();

/** Encodes text as UTF-8. A lone surrogate becomes U+FFFD. */
export function chunkOf(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Concatenates chunks. A single chunk is returned without copying. */
export function joinChunks(parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length === 1) return parts[0] as Uint8Array;
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
