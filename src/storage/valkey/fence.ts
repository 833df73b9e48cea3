/**
 * Checks the protocol version before a connection serves calls (docs/protocol/fence.md).
 *
 * It runs on every reconnect, because the server may have changed. A client that finds no version key sets and rereads
 * it, so only one of two competing versions wins. Permanent failures get a typed error; the caller retries the rest.
 */

import type { Reply } from "../../core/engine/engine.ts";
import { errorPrefix, isUnknownCommand } from "../../core/engine/rejection.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { bytesOf, textOf } from "../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { VERSION_KEY } from "../../protocol/key-names.ts";

/** Sends one plain command. Rejects on an error reply or a missing reply. */
export type RunCommand = (parts: readonly Bytes[]) => Promise<Reply>;

/** Options for the version check. */
export interface FenceOptions {
  /** This client's protocol version. */
  readonly wireVersion: string;
  /** A read-only client accepts a missing key and does not set it. */
  readonly isReadonly: boolean;
  /** Receives whether each read found the key. */
  readonly onRead?: (isPresent: boolean) => void;
}

/** What to do about a sentinel that was configured as the server. */
export const SENTINEL_ADVICE = "needs a URL such as valkey-sentinel://host:port/name";

/** Maximum attempts to set the key. A second is needed only if another client deletes it. */
const CLAIMS_MAX = 10;

/**
 * Resolves if the server's protocol version matches.
 *
 * @throws EchoMQError `fence` (with `details.found` and `details.expected`), `auth`, `permission`, or
 * `invalid_connection` for a sentinel, which are permanent. Other errors are temporary.
 */
export async function passFence(runCommand: RunCommand, options: FenceOptions): Promise<void> {
  const key = VERSION_KEY;
  const own = bytesOf(options.wireVersion);
  for (let claims = 0; claims < CLAIMS_MAX; claims++) {
    const found = await read(runCommand, key, options);
    options.onRead?.(found !== null);
    if (found === own || (found === null && options.isReadonly)) return;
    if (found !== null) throw mismatch(String(found), options);
    await runCommand(["SET", key, own, "NX"]);
  }
  throw new EchoMQError("server_busy", `The key ${key} was deleted ${CLAIMS_MAX} times right after it was set.`);
}

/** Whether a connection error is permanent. */
export function isFinalRejection(error: unknown): error is EchoMQError {
  if (!isEchoMQError(error)) return false;
  return ["fence", "auth", "permission", "unsuitable_server", "invalid_connection"].includes(error.code);
}

/** Whether an error of {@link passFence} says that the server is a sentinel. */
export function isSentinelFault(error: EchoMQError): boolean {
  return error.details["role"] === "sentinel";
}

/** Reads the role from a reply of `ROLE`. */
export function roleOf(reply: Reply): Reply | undefined {
  const [role] = Array.isArray(reply) ? (reply as readonly Reply[]) : [];
  return role;
}

async function read(runCommand: RunCommand, key: Bytes, options: FenceOptions): Promise<Reply> {
  try {
    return await runCommand(["GET", key]);
  } catch (error) {
    if (isEchoMQError(error, "refused") && errorPrefix(error.message) === "WRONGTYPE") {
      throw mismatch("a non-string value", options, error);
    }
    if (isEchoMQError(error, "refused") && isUnknownCommand(error.message)) await assertNoSentinel(runCommand, error);
    throw error;
  }
}

async function assertNoSentinel(runCommand: RunCommand, cause: EchoMQError): Promise<void> {
  if (roleOf(await runCommand(["ROLE"]).catch(() => null)) !== "sentinel") return;
  const message = `The server is a sentinel, which ${SENTINEL_ADVICE}.`;
  throw new EchoMQError("invalid_connection", message, { cause, details: { role: "sentinel" } });
}

function mismatch(found: Bytes, options: FenceOptions, cause?: unknown): EchoMQError {
  const shown = textOf(found);
  return new EchoMQError(
    "fence",
    `The server uses protocol version ${shown}, but this client uses ${options.wireVersion}. ` +
      "Inspect it with echomq fence. If all other clients use that version, set the option wireVersion; " +
      `if no client uses it, run echomq fence --set ${options.wireVersion}.`,
    { details: { found: shown, expected: options.wireVersion }, ...(cause === undefined ? {} : { cause }) },
  );
}
