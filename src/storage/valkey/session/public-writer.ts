/**
 * Sends calls with `callBuffer()`, for libraries whose version the user chooses. The client must have resends and its
 * offline queue disabled, so that a call is written at most once.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Call } from "../call/call.ts";
import { normalReply } from "../call/reply.ts";
import type { LibraryClient } from "../client-types.ts";

/** A `Buffer` that prints as `?`, because tracing records arguments as text and these hold job data. */
class RedactedBuffer extends Uint8Array {
  override toString(): string {
    return "?";
  }
}
Object.setPrototypeOf(RedactedBuffer.prototype, Buffer.prototype as object);

/** The libraries reshape the arguments or replies of these commands, but only under their lowercase names. */
const RESHAPED = /^(?:hgetall|hm?set|mset|msetnx)$/;

/** Writes calls through a client's documented interface. */
export class PublicWriter {
  readonly #client: LibraryClient;

  constructor(client: LibraryClient) {
    this.#client = client;
  }

  /** Writes a call. Returns false if nothing could be sent; the call cannot be reused. */
  write(call: Call): boolean {
    if (this.#client.status !== "ready") {
      call.abandon();
      return false;
    }
    call.isWritten = true;
    const name = RESHAPED.test(call.name) ? call.name.toUpperCase() : call.name;
    const resolve = (raw: unknown): void => call.resolve(normalReply(raw));
    this.#client.callBuffer(name, argumentsOf(call)).then(resolve, (error: unknown) => {
      // The socket can close a moment before the status changes.
      if (wasOffline(error)) call.isWritten = false;
      call.reject(error);
    });
    return true;
  }
}

function argumentsOf({ head, keys, args }: Call): (string | Uint8Array)[] {
  if (!head.isScript) return [...args.slice(0, 1).map(visible), ...redacted(args.slice(1))];
  return [...(head.sha === undefined ? [] : [head.sha]), String(keys.length), ...keys.map(visible), ...redacted(args)];
}

function visible(part: Bytes): string | Uint8Array {
  return /[\x80-\xff]/.test(part) ? Buffer.from(part, "latin1") : part;
}

/** Encodes all parts with one allocation. */
function redacted(parts: readonly Bytes[]): (string | Uint8Array)[] {
  const { buffer, byteOffset } = Buffer.from(parts.join(""), "latin1");
  let end = byteOffset;
  return parts.map(({ length }) => {
    end += length;
    return length === 0 ? "" : new RedactedBuffer(buffer, end - length, length);
  });
}

/** Whether the client library rejected a command without sending it, because it had no connection. */
function wasOffline(error: unknown): boolean {
  return error instanceof Error && error.message.includes("enableOfflineQueue");
}
