/**
 * Streams JSON Lines.
 *
 * Only LF ends a line, since JSON may contain other line separators. Oversized lines are rejected while reading, which
 * bounds memory.
 */

import { PAYLOAD_BYTES_MAX_DEFAULT } from "../../core/support/defaults.ts";
import { EXPORT_FORMAT } from "../../features/admin/transfer/export-line.ts";
import { badRecord, type JobRecord, jobRecord, tooLong } from "./job-record.ts";
import { parseJson } from "./json-document.ts";

const LINE_FEED = 0x0a;

/** Yields a job per line from line `from` on, skipping blank lines. Throws CliError `bad_line`. */
export async function* readJsonLines(chunks: AsyncIterable<Uint8Array>, from = 1): AsyncGenerator<JobRecord> {
  for await (const [line, bytes] of readLines(chunks, from)) {
    if (bytes.toString().trim() !== "") yield parseLine(bytes, line);
  }
}

/** Lines before `from` are only counted, so they may hold anything. */
async function* readLines(chunks: AsyncIterable<Uint8Array>, from: number): AsyncGenerator<[number, Buffer]> {
  let parts: Uint8Array[] = [];
  let length = 0;
  let line = 1;
  for await (const chunk of chunks) {
    let start = 0;
    for (let end = chunk.indexOf(LINE_FEED); end >= 0; end = chunk.indexOf(LINE_FEED, start)) {
      if (line >= from) yield [line, Buffer.concat([...parts, chunk.subarray(start, end)])];
      parts = [];
      length = 0;
      line++;
      start = end + 1;
    }
    if (line < from) continue;
    length += chunk.length - start;
    if (length > PAYLOAD_BYTES_MAX_DEFAULT) throw tooLong(`line ${line}`);
    parts.push(chunk.subarray(start));
  }
  if (length > 0) yield [line, Buffer.concat(parts)];
}

function parseLine(bytes: Uint8Array, line: number): JobRecord {
  const value = parseJson(bytes, `line ${line}`, "bad_line");
  // An export is JSON Lines too, but its lines are not payloads.
  if (line === 1 && (value as { readonly format?: unknown } | null)?.format === EXPORT_FORMAT) {
    throw badRecord("the input is an export: load it with echomq import <file>");
  }
  return jobRecord("line", line, value);
}
