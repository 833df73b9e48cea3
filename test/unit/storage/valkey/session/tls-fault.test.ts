import { describe, expect, it } from "vitest";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";
import { isTlsFault, tlsFault } from "../../../../../src/storage/valkey/session/tls-fault.ts";

const failure = (code: string, message = "as the library says") => Object.assign(new Error(message), { code });

describe("a failed TLS handshake", () => {
  it.each([
    ["SELF_SIGNED_CERT_IN_CHAIN", /tls: \{ ca \}/],
    ["UNABLE_TO_VERIFY_LEAF_SIGNATURE", /tls: \{ ca \}/],
    ["CERT_HAS_EXPIRED", /as the library says/],
    ["ERR_TLS_CERT_ALTNAME_INVALID", /servername/],
    ["ERR_SSL_WRONG_VERSION_NUMBER", /does not use TLS/],
    ["ERR_SSL_PACKET_LENGTH_TOO_LONG", /does not use TLS/],
    ["ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED", /tls: \{ cert, key \}/],
    ["ERR_SSL_TLSV1_ALERT_UNKNOWN_CA", /does not accept the certificate of this client/],
  ])("with the code %s suggests a remedy", (code, reason) => {
    const fault = tlsFault(failure(code));
    expect(fault).toMatchObject({ code: "invalid_connection", retryable: false, details: { tls: code } });
    expect(fault?.message).toMatch(reason);
    expect(isTlsFault(fault)).toBe(true);
  });

  it("is not confused with a network failure or another EchoMQ error", () => {
    for (const error of [failure("ECONNRESET"), failure("ETIMEDOUT"), new Error("no code")]) {
      expect(tlsFault(error)).toBeUndefined();
    }
    expect(isTlsFault(new EchoMQError("invalid_connection", "something else"))).toBe(false);
  });
});
