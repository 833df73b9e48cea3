/**
 * Replaces embedded-engines.ts under the export condition `echomq-no-embedded`, which keeps the embedded engine out of
 * the bundle of a program that only uses servers.
 */

import { EchoMQError } from "../../protocol/errors.ts";

/** Also reached when no connection is set, which usually means that an environment variable is missing. */
export function openMemory(): never {
  throw unsupported("memory: (the default without a connection or ECHOMQ_URL)");
}

/** Rejects every folder. */
export function openFolder(): Promise<never> {
  return Promise.reject(unsupported("file:"));
}

function unsupported(connection: string): EchoMQError {
  return new EchoMQError(
    "unsupported",
    `${connection} is not available, because this program uses the export condition echomq-no-embedded. ` +
      "Connect to a server, or remove the condition.",
  );
}
