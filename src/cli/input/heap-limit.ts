/** Rejects input that is too large to parse in this process's heap, because running out of heap aborts the process. */

import { isAscii } from "node:buffer";
import { getHeapStatistics } from "node:v8";
import { CliError } from "../cli-error.ts";

const LINE_FEED = 0x0a;
const MIB = 2 ** 20;

/** Decoding and parsing hold several copies of a line. */
const HEAP_PER_BYTE = 8;

/** The heap that the program itself needs. */
const RESERVED_BYTES = 24 * MIB;

/** Shorter documents fit in any heap. */
const SMALL_BYTES = MIB / 2;

/** Upper estimates of the heap that each part of a parsed document takes, by the character that marks it. */
const HEAP_PER_MARK: Readonly<Record<string, number>> = { "{": 64, "[": 56, ":": 96, ",": 24 };

/** Describes why a JSON document cannot be parsed in this heap as a predicate ("needs ..."), or returns `undefined`. */
export function exceededHeap(json: Uint8Array, heapBytes?: number): string | undefined {
  if (json.length < SMALL_BYTES) return undefined;
  const needed = RESERVED_BYTES + parsedSize(json);
  if (needed <= (heapBytes ?? oldSpaceBytes())) return undefined;
  const mib = Math.ceil(needed / MIB);
  return `needs a heap of about ${mib} MiB to parse. Set NODE_OPTIONS=--max-old-space-size=${mib}, or split it`;
}

/** Counts the text, the parsed strings and the encoded result, which take two bytes a character unless all is ASCII. */
function parsedSize(json: Uint8Array): number {
  let size = json.length * (isAscii(json) ? 3 : 6);
  let isInString = false;
  for (let at = 0; at < json.length; at++) {
    const char = String.fromCharCode(json[at] ?? 0);
    if (char === '"') isInString = !isInString;
    else if (char === "\\") at++;
    else if (!isInString) size += HEAP_PER_MARK[char] ?? 0;
  }
  return size;
}

/** The reported limit includes the young generation, which can be larger than a small old space. */
function oldSpaceBytes(): number {
  const flags = `${process.env["NODE_OPTIONS"] ?? ""} ${process.execArgv.join(" ")}`;
  const mib = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1];
  return Number(mib) * MIB || getHeapStatistics().heap_size_limit * 0.75;
}

/** Passes the chunks of an export on. Throws CliError `bad_export` at a line that exceeds an eighth of the heap. */
export async function* withinHeap(
  chunks: AsyncIterable<Uint8Array>,
  heapBytes: number = getHeapStatistics().heap_size_limit,
): AsyncGenerator<Uint8Array> {
  const mibMax = Math.floor(heapBytes / HEAP_PER_BYTE / MIB);
  let line = 1;
  let length = 0;
  for await (const chunk of chunks) {
    length += chunk.length;
    for (let end = chunk.indexOf(LINE_FEED); end >= 0; end = chunk.indexOf(LINE_FEED, end + 1)) {
      line++;
      length = chunk.length - end - 1;
    }
    if (length > mibMax * MIB) {
      const advice = "If the export has jobs this large, raise --max-old-space-size in NODE_OPTIONS";
      const message = `line ${line} is longer than ${mibMax} MiB, the limit for this heap size. ${advice}`;
      throw new CliError("failed", message, { code: "bad_export" });
    }
    yield chunk;
  }
}
