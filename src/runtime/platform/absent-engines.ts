/**
 * Browser replacements for the server engine, file engine and sandbox pool, selected by `browser` in `package.json`.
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

/** Replaces the sandbox pool, which is created with `new`. */
export function SandboxPool(): never {
  throw new EchoMQError("unsupported", "Sandboxes need Node.js. In a browser, pass the handler as a function.");
}
