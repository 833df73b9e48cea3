/**
 * Reads files, pipes and stdin as UTF-8. Converts UTF-16, which Windows PowerShell writes for `>`.
 */

import { createReadStream, statSync } from "node:fs";
import { utf8Of } from "../../protocol/bytes.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { CliError } from "../cli-error.ts";
import type { Host } from "../host.ts";
import { printable } from "../terminal/printable.ts";

/** Enough bytes to recognize an encoding. */
const HEAD_BYTES = 4;

/** Whether the input can be read twice, unlike stdin or `<(zcat jobs.gz)`. */
export function canReread(path: string): boolean {
  // On macOS, opening a descriptor's path shares its position even if it is a regular file.
  if (/^(?:-|\/dev\/stdin|\/dev\/fd\/\d+)$/.test(path)) return false;
  try {
    return statSync(path).isFile();
  } catch {
    // The first read reports the error.
    return true;
  }
}

/**
 * Streams a file, or stdin for `-`, as UTF-8. Throws CliError `bad_file`.
 *
 * @param encoding the input's encoding. Default: UTF-8 or UTF-16, as its first bytes show.
 */
export async function* textChunks(path: string, host: Host, encoding?: string): AsyncGenerator<Uint8Array> {
  try {
    yield* asUtf8(path === "-" ? host.input.chunks() : createReadStream(path), encoding);
  } catch (cause) {
    const what = path === "-" ? "the input" : `the file ${path}`;
    throw new CliError("failed", printable(`${what} cannot be read: ${causeText(cause)}`), { code: "bad_file", cause });
  }
}

async function* asUtf8(chunks: AsyncIterable<Uint8Array>, named: string | undefined): AsyncGenerator<Uint8Array> {
  let head: Buffer | undefined = Buffer.alloc(0);
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  for await (let chunk of chunks) {
    if (head !== undefined) {
      head = Buffer.concat([head, chunk]);
      if (head.length < HEAD_BYTES) continue;
      const encoding = encodingOf(head.toString("hex", 0, HEAD_BYTES), named);
      if (encoding !== "utf-8") decoder = new TextDecoder(encoding, { fatal: true });
      chunk = head;
      head = undefined;
    }
    yield decoder === undefined ? chunk : utf8Of(decoder.decode(chunk, { stream: true }));
  }
  if (head !== undefined) yield head;
  // Throws if the input ends inside a character.
  decoder?.decode();
}

/** The first bytes decide where they can, even against the named encoding. */
function encodingOf(hex: string, named = "utf-8"): string {
  if (hex === "504b0304") throw new Error("it is compressed or a workbook; decompress it, or save the sheet as CSV");
  if (hex === "d0cf11e0") throw new Error("it is a workbook; save the sheet as CSV");
  if (hex.startsWith("efbbbf")) return "utf-8";
  if (/^(?:1f8b|28b52ffd)/.test(hex)) throw new Error("it is compressed; decompress it first");
  if (/^(?:fffe0000|0000feff)/.test(hex)) throw new Error("it is UTF-32; save it as UTF-8");
  if (/^(?:fffe|..00..00)/.test(hex)) return "utf-16le";
  return /^(?:feff|00..00..)/.test(hex) ? "utf-16be" : named;
}

/** Reads ahead by at least `bytes`, or to the end. `chunks` still yields the whole input. */
export async function peek(
  source: AsyncIterable<Uint8Array>,
  bytes: number,
): Promise<{ head: Buffer; chunks: AsyncIterable<Uint8Array> }> {
  const iterator = source[Symbol.asyncIterator]();
  const parts: Uint8Array[] = [];
  for (let length = 0; length < bytes; ) {
    const next = await iterator.next();
    if (next.done === true) break;
    parts.push(next.value);
    length += next.value.length;
  }
  const head = Buffer.concat(parts);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    try {
      yield head;
      yield* { [Symbol.asyncIterator]: () => iterator };
    } finally {
      await iterator.return?.();
    }
  }
  return { head, chunks: chunks() };
}
