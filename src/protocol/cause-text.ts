/**
 * Formats any thrown value for an error message. Never throws, because that would hide the original error.
 */

const CHARACTERS_MAX = 65_536;

/** Returns the start of an error's message, or any other thrown value as a string. */
export function causeText(cause: unknown): string {
  try {
    // An error from another realm is no instance of this one's `Error`.
    const { message } = Object(cause) as { readonly message?: unknown };
    if (cause instanceof Error || typeof message === "string") return String(message).slice(0, CHARACTERS_MAX);
    // `String` would convert every item.
    if (Array.isArray(cause) || ArrayBuffer.isView(cause)) return "an array was thrown";
    // The time to print a `BigInt` grows faster than its length.
    if (typeof cause === "bigint" && !Number.isFinite(Number(cause))) return "a huge BigInt was thrown";
    return String(cause).slice(0, CHARACTERS_MAX);
  } catch {
    return "a value that cannot be shown was thrown";
  }
}
