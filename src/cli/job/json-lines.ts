/**
 * Streams JSON Lines.
 *
 * Only LF ends a line, since JSON may contain other line separators. Errors include the line number. Oversized lines
 * are rejected while reading, which bounds memory.
 */

import { PAYLOAD_BYTES_MAX_DEFAULT } from "../../core/support/defaults.ts";
import { exceededJsonLimit } from "../../core/support/json-limits.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { CliError } from "../cli-error.ts";
import { printable } from "../terminal/printable.ts";

/** One document. */
export interface JsonLine {
  /** The one-based line number. */
  readonly line: number;
  readonly value: unknown;
  readonly bytes: number;
}

const LINE_FEED = 0x0a;

/** Common causes of a syntax error that the parser's message does not explain. */
const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/^[[{]$/, "each document must be on one line. Convert the file with jq -c . (or jq -c '.[]' for an array)"],
  [/^$/, "it is empty"],
  [/^@|^[\w./\\-]+\.(?:json|jsonl|ndjson)$/i, "it looks like a file name. Use --file, or pass - and redirect stdin"],
  [/^"?[A-Za-z][\w ]*"?[,;\t]/, "it looks like CSV. Convert it to one JSON document per line"],
  [/^```/, "remove the Markdown code fence"],
  [/^(?:\/[/*]|#)/, "remove the comment"],
  [/,\s*[}\]]?$/, "remove the trailing comma"],
  [/}\r{/, "its lines end with CR alone. Save it with LF or CRLF line endings"],
  [/^'|^{\s*['A-Za-z]/, "keys and strings need double quotes. If your shell removes them, pass the JSON on stdin"],
];

/** Yields documents, skipping blank lines. Throws CliError `bad_line`. */
export async function* readJsonLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<JsonLine> {
  let line = 0;
  for await (const bytes of readLines(chunks)) {
    line++;
    const parsed = parseLine(bytes, line);
    if (parsed !== undefined) yield parsed;
  }
}

/** One JSON document from a whole stream, such as a payload that is piped in. Throws CliError `bad_json`. */
export async function readJsonDocument(chunks: AsyncIterable<Uint8Array>): Promise<unknown> {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of chunks) {
    length += chunk.length;
    if (length > PAYLOAD_BYTES_MAX_DEFAULT) throw tooLong("the input", "bad_json");
    parts.push(chunk);
  }
  return parseJson(decode(Buffer.concat(parts), "the input", "bad_json"), "the input", "bad_json");
}

/** Parses JSON. Throws CliError with `code`, naming `where`, if it is invalid or exceeds a limit. */
export function parseJson(text: string, where: string, code: string): unknown {
  const exceeded = exceededJsonLimit(Buffer.from(text));
  if (exceeded !== undefined) throw new CliError("usage", `${where} ${exceeded}`, { code });
  try {
    return JSON.parse(text);
  } catch (cause) {
    const why = MISTAKES.find(([form]) => form.test(text.trim()))?.[1] ?? printable(causeText(cause));
    throw new CliError("usage", `${where} is not valid JSON: ${why}`, { code, cause });
  }
}

/** Throws CliError `bad_line` if a line is too large once encoded. Numbers such as `1e20` grow. */
export function assertStorable({ line, value }: JsonLine): void {
  if (Buffer.byteLength(JSON.stringify(value)) > PAYLOAD_BYTES_MAX_DEFAULT) throw tooLong(`line ${line}`, "bad_line");
}

async function* readLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let parts: Uint8Array[] = [];
  let length = 0;
  let count = 0;
  for await (const chunk of chunks) {
    let from = 0;
    for (let end = chunk.indexOf(LINE_FEED); end >= 0; end = chunk.indexOf(LINE_FEED, from)) {
      parts.push(chunk.subarray(from, end));
      yield Buffer.concat(parts);
      parts = [];
      length = 0;
      count++;
      from = end + 1;
    }
    length += chunk.length - from;
    if (length > PAYLOAD_BYTES_MAX_DEFAULT) throw tooLong(`line ${count + 1}`, "bad_line");
    if (from < chunk.length) parts.push(chunk.subarray(from));
  }
  if (length > 0) yield Buffer.concat(parts);
}

function parseLine(bytes: Uint8Array, line: number): JsonLine | undefined {
  const where = `line ${line}`;
  if (bytes.length > PAYLOAD_BYTES_MAX_DEFAULT) throw tooLong(where, "bad_line");
  const text = decode(bytes, where, "bad_line");
  if (text.trim() === "") return undefined;
  return { line, value: parseJson(text, where, "bad_line"), bytes: bytes.length };
}

function decode(bytes: Uint8Array, where: string, code: string): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch (cause) {
    throw new CliError("usage", `${where} is not valid UTF-8: save it as UTF-8`, { code, cause });
  }
}

function tooLong(where: string, code: string): CliError {
  const text = `${where} exceeds the payload limit of ${PAYLOAD_BYTES_MAX_DEFAULT} bytes`;
  return new CliError("usage", text, { code });
}
