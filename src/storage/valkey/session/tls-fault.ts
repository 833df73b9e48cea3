/**
 * Distinguishes TLS configuration errors, which should fail fast, from outages. The link decides whether one is final:
 * a previously working connection keeps retrying, since certificates get renewed.
 */

import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";

/** Node.js certificate error codes that {@link PREFIXES} does not cover. */
const CERTIFICATE_CODES: ReadonlySet<string> = new Set([
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
  "HOSTNAME_MISMATCH",
  "INVALID_CA",
  "INVALID_PURPOSE",
]);

const PREFIXES = ["ERR_SSL_", "ERR_TLS_", "ERR_OSSL_", "CERT_"];

/** Returns a descriptive error for a failed handshake, or `undefined` for other failures. */
export function tlsFault(error: Error): EchoMQError | undefined {
  const code = (error as { code?: unknown }).code;
  if (typeof code !== "string") return undefined;
  if (!CERTIFICATE_CODES.has(code) && !PREFIXES.some((prefix) => code.startsWith(prefix))) return undefined;
  return new EchoMQError("invalid_connection", `TLS with the server failed: ${reason(error, code)}.`, {
    cause: error,
    details: { tls: code },
  });
}

/** Whether an error came from {@link tlsFault}. */
export function isTlsFault(error: unknown): boolean {
  return isEchoMQError(error, "invalid_connection") && typeof error.details["tls"] === "string";
}

function reason(error: Error, code: string): string {
  if (code === "ERR_SSL_WRONG_VERSION_NUMBER" || code === "ERR_SSL_PACKET_LENGTH_TOO_LONG") {
    return "the port does not use TLS; use valkey:// or the server's port for TLS";
  }
  if (/CERTIFICATE_REQUIRED|HANDSHAKE_FAILURE/.test(code)) {
    return "the server requires a client certificate; set tls: { cert, key } (CLI: --tls-cert, --tls-key)";
  }
  if (code.includes("ALERT")) return `the server does not accept the certificate of this client (${code})`;
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID")
    return `${error.message.replace(/\.$/, "")}; see tls: { servername } (CLI: --tls-servername)`;
  if (code.startsWith("ERR_")) return code;
  return `${error.message}; pass the server's CA certificate as tls: { ca } (CLI: --tls-ca)`;
}
