/**
 * The header that records a payload's encoding (docs/protocol/payload.md).
 *
 * Format: the marker `ff 65 6d 71`, one length byte, ASCII text such as `aes-gcm:k2 deflate json`, then the body.
 *
 * UTF-8 never starts with `ff`, so plain payloads are unambiguous. The text lists layers in decoding order, then the
 * codec. Never change a name's meaning: stored payloads outlive the program that wrote them.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";

/** The marker that starts a header. */
export const HEADER_MARK: Bytes = "\u00ffemq";

/** The first byte of {@link HEADER_MARK}, for a fast check. */
export const HEADER_FIRST = 0xff;

/** Maximum header text size, since its length is stored in one byte. */
const TEXT_BYTES_MAX = 255;

/** Space-separated names, each with an optional `:parameter`. */
const TEXT = /^[a-z0-9][\w.-]*(?::[\w.-]+)?(?: [a-z0-9][\w.-]*(?::[\w.-]+)?)*$/;

/** A parsed header. */
export interface PayloadHeader {
  /** The layers, outermost first. `parameter` is the text after the colon, or empty. */
  readonly layers: readonly { readonly word: string; readonly parameter: string; readonly inner: string }[];
  /** The codec name. */
  readonly codec: string;
  /** The bytes after the header. */
  readonly body: Bytes;
}

/** Builds a header from its text. */
export function headerOf(text: string): Bytes {
  if (text.length > TEXT_BYTES_MAX || !TEXT.test(text)) {
    throw new EchoMQError("invalid_option", `The codec header ${text} exceeds ${TEXT_BYTES_MAX} bytes`);
  }
  return HEADER_MARK + String.fromCharCode(text.length) + text;
}

/**
 * Reads the header of a payload that begins with {@link HEADER_MARK}.
 *
 * @throws EchoMQError `invalid_payload` for a malformed header.
 */
export function readHeader(payload: Bytes): PayloadHeader {
  const textAt = HEADER_MARK.length + 1;
  const bodyAt = textAt + (payload.charCodeAt(HEADER_MARK.length) || 0);
  const text = payload.slice(textAt, bodyAt);
  if (payload.length < bodyAt || !TEXT.test(text)) {
    throw new EchoMQError("invalid_payload", "The payload has a malformed codec header");
  }
  const words = text.split(" ");
  const layers = words.slice(0, -1).map((part, at) => {
    const [word = "", parameter = ""] = part.split(":");
    return { word, parameter, inner: words.slice(at + 1).join(" ") };
  });
  return { layers, codec: words.at(-1) ?? "", body: payload.slice(bodyAt) };
}
