/**
 * Browser replacements for the server engine and the file engine, selected by `browser` in `package.json`.
 * They keep client libraries and Node.js modules out of bundles, and throw when used.
 */

import { EchoMQError } from "../../protocol/errors.ts";

/** Replaces the server engine, which is created with `new`. */
export function ValkeyEngine(): never {
  throw new EchoMQError(
    "unsupported",
    "A browser cannot connect to a server: use memory:, or send jobs through your backend",
  );
}

/** Replaces the file engine. */
export function openFileEngine(): never {
  throw new EchoMQError("unsupported", "A browser has no folders: use memory:, and persist important data elsewhere");
}
