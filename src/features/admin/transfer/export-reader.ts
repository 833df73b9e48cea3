/**
 * Parses an export line by line, rejecting truncated, modified or incompatible input. Memory is bounded by the longest
 * line. The checksum comes last, so a one-shot stream is consumed before corruption is detected; files are therefore
 * read twice.
 */

import { exceededJsonLimit } from "../../../core/support/json-limits.ts";
import { unlessThrown } from "../../../core/support/unless-thrown.ts";
import { type Bytes, bytesFrom, textOf, utf8Of } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { isValidQueue } from "../../../protocol/key.ts";
import { quote } from "../../../protocol/quote.ts";
import {
  bytesIn,
  EXPORT_FORMAT,
  EXPORT_VERSION,
  type ExportLine,
  type KeyRecord,
  parseExportLine,
} from "./export-line.ts";
import { crc32, crcText } from "./text-hash.ts";

/** Import input: byte or string chunks with arbitrary boundaries. */
export type ExportChunks = AsyncIterable<Uint8Array | string> | Iterable<Uint8Array | string>;

/** Maximum line length in bytes. A line contains at most one value above 256 KiB. */
const LINE_BYTES_MAX = 256 * 1024 * 1024;

/** The header only lists queues, so a file of another kind is rejected long before {@link LINE_BYTES_MAX}. */
const FIRST_LINE_BYTES_MAX = 16 * 1024 * 1024;

const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const OPEN_BRACE = 0x7b;
const BYTE_ORDER_MARK = [0xef, 0xbb, 0xbf];
const WHITESPACE = [0x09, LINE_FEED, CARRIAGE_RETURN, 0x20];

/** Length of the trailer's checksum property, which the checksum does not cover. */
const CRC_PART_BYTES = ',"crc32":"00000000"}\n'.length;

type NamedQueue<Count extends string> = { readonly queue: string } & Readonly<Record<Count, number>>;

/** The parsed header. */
export interface ExportHeader {
  readonly wire: string;
  readonly id: string;
  readonly exportedAt: number;
  readonly queues: readonly NamedQueue<"jobs">[];
  readonly nodes: ReadonlyMap<number, number>;
}

/** The parsed trailer, after its checksum and line count were verified. */
export interface ExportTrailer {
  readonly queues: readonly NamedQueue<"keys" | "jobs">[];
  readonly isExact: boolean;
}

/** The first and last line of a valid export. */
export interface ExportSummary {
  readonly header: ExportHeader;
  readonly trailer: ExportTrailer;
}

/** Receives an export's content in file order. The reader awaits each call. */
interface ExportSink {
  begin?(header: ExportHeader): unknown;
  write?(record: KeyRecord, queue: string): unknown;
}

/**
 * Validates a whole export for a target of this protocol version, and passes its content to `sink`.
 *
 * @throws EchoMQError `bad_export` with `details.line` and `details.reason`: `format`, `version`, `wire`, `cut` or
 *   `checksum`.
 */
export async function readExport(
  chunks: ExportChunks,
  wireVersion: string,
  sink: ExportSink = {},
): Promise<ExportSummary> {
  const validator = new ExportValidator(wireVersion);
  for await (const line of linesOf(chunks)) await validator.take(line, sink);
  return validator.end();
}

/** Validates line order and the trailer's totals. */
class ExportValidator {
  readonly #wireVersion: string;
  #line = 0;
  #blankLines = 0;
  #crc = 0;
  #header: ExportHeader | undefined;
  #queue: string | undefined;
  #suffix: Bytes | undefined;
  #summary: ExportSummary | undefined;

  constructor(wireVersion: string) {
    this.#wireVersion = wireVersion;
  }

  /** Reads one line, with its line ending. */
  async take(saved: Uint8Array, sink: ExportSink): Promise<void> {
    this.#line += 1;
    const bytes = asExported(saved);
    if (bytes.length === 1) {
      this.#blankLines += 1;
      return;
    }
    const crc = this.#crc;
    this.#crc = crc32(bytes, crc);
    if (this.#summary !== undefined) throw this.#bad("format", "comes after the end of the export");
    const line = this.#parse(bytes, saved);
    if (line.kind === "header") {
      this.#header = this.#readHeader(line.header);
      assertSameWire(this.#header, this.#wireVersion);
      await sink.begin?.(this.#header);
      return;
    }
    const header = this.#header;
    if (header === undefined) throw this.#bad("format", "is not the first line of an export");
    if (line.kind === "trailer") {
      const sealed = bytes.subarray(0, Math.max(0, bytes.length - CRC_PART_BYTES));
      this.#summary = { header, trailer: this.#readTrailer(line.trailer, crc32(sealed, crc)) };
    } else if (line.kind === "queue") {
      const queue = textOf(line.queue);
      if (!header.queues.some((known) => known.queue === queue)) {
        throw this.#bad("format", `names the queue ${quote(queue)}, which the first line does not list`);
      }
      this.#queue = queue;
      this.#suffix = undefined;
    } else {
      const { record } = line;
      if (this.#queue === undefined) throw this.#bad("format", "has a key before the name of its queue");
      const isMore = record.suffix === this.#suffix;
      if (!record.isFirst && !isMore) throw this.#bad("format", "continues a key whose first line is missing");
      this.#suffix = record.suffix;
      await sink.write?.(record, this.#queue);
    }
  }

  /** Checks that the input was complete. */
  end(): ExportSummary {
    if (this.#summary !== undefined) return this.#summary;
    if (this.#line > 0) throw this.#bad("cut", "is the last, and the end of the export is missing");
    const message = "There is nothing to import: the file is empty, or the export before the pipe has failed";
    throw new EchoMQError("bad_export", message, { details: { line: 0, reason: "cut" } });
  }

  #parse(bytes: Uint8Array, saved: Uint8Array): ExportLine {
    const exceeded = exceededJsonLimit(bytes);
    if (exceeded !== undefined) throw this.#bad("format", exceeded);
    const line = bytes[0] === OPEN_BRACE ? parseExportLine(textOf(bytesFrom(bytes))) : undefined;
    if (line !== undefined) return line;
    if (bytes.includes(CARRIAGE_RETURN)) throw this.#bad("format", "has CR line endings instead of LF or CRLF");
    if (saved.at(-1) !== LINE_FEED) throw this.#bad("cut", "is cut off");
    throw this.#bad("format", whyInvalid(bytes));
  }

  #readHeader(line: Record<string, unknown>): ExportHeader {
    const { format, version, wire, id, exportedAt, queues, nodes } = line;
    if (this.#header !== undefined || format !== EXPORT_FORMAT) {
      throw this.#bad("format", "is not the first line of an export");
    }
    if (!isCount(version)) throw this.#badMember("header", "version");
    if (version !== EXPORT_VERSION) {
      const message = `has format version ${quote(version)}, but this package reads ${EXPORT_VERSION}`;
      throw this.#bad("version", message);
    }
    const named = namedQueues(queues, ["jobs"]);
    if (typeof wire !== "string") throw this.#badMember("header", "wire");
    if (typeof id !== "string" || !/^[0-9a-f]{1,64}$/.test(id)) throw this.#badMember("header", "id");
    if (!isCount(exportedAt)) throw this.#badMember("header", "exportedAt");
    if (named === undefined) throw this.#badMember("header", "queues");
    if (typeof nodes !== "object" || nodes === null) throw this.#badMember("header", "nodes");
    const marks = new Map(Object.entries(nodes).map(([node, mark]) => [Number(node), Number(mark)]));
    return { wire, id, exportedAt, queues: named, nodes: marks };
  }

  #readTrailer(line: Record<string, unknown>, crc: number): ExportTrailer {
    const { end, queues, lines, crc32: sum, isExact } = line;
    const totals = namedQueues(queues, ["keys", "jobs"]);
    if (end !== true) throw this.#badMember("trailer", "end");
    if (totals === undefined) throw this.#badMember("trailer", "queues");
    if (typeof isExact !== "boolean") throw this.#badMember("trailer", "isExact");
    if (lines !== this.#line - this.#blankLines - 1) throw this.#bad("cut", `expects ${quote(lines)} preceding lines`);
    if (sum !== crcText(crc)) {
      throw this.#bad(
        "checksum",
        `records the checksum ${quote(sum)}, but the actual checksum is ${crcText(crc)}, so the file was edited, reformatted or re-encoded`,
      );
    }
    return { queues: totals, isExact };
  }

  #badMember(kind: "header" | "trailer", member: string): EchoMQError {
    return this.#bad("format", `is a ${kind} whose "${member}" is missing or invalid`);
  }

  #bad(reason: string, text: string): EchoMQError {
    return new EchoMQError("bad_export", `Line ${this.#line} ${text}: export again, or fetch the file again`, {
      details: { line: this.#line, reason },
    });
  }
}

/** Says why a line cannot be parsed. It leaves out the message of `JSON.parse`, which would quote a job's data. */
function whyInvalid(line: Uint8Array): string {
  if (line[0] !== OPEN_BRACE) {
    const [first] = textOf(bytesFrom(line.subarray(0, 4)));
    return `starts with ${quote(first)}, but each line of an export is one JSON object`;
  }
  return unlessThrown((): unknown => JSON.parse(textOf(bytesFrom(line)))) === undefined
    ? "is not valid JSON, so the file was edited or reformatted"
    : "is JSON, but not a header, queue, key or trailer of an export";
}

/** Parses a list of queues with counts. Returns `undefined` if it is malformed. */
function namedQueues<Count extends string>(value: unknown, names: readonly Count[]): NamedQueue<Count>[] | undefined {
  if (!Array.isArray(value)) return undefined;
  const queues: NamedQueue<Count>[] = [];
  for (const entry of value as readonly unknown[]) {
    if (typeof entry !== "object" || entry === null || !("queue" in entry)) return undefined;
    const queue = bytesIn(entry.queue);
    if (queue === undefined || queue === "" || !isValidQueue(queue)) return undefined;
    const counts = names.map((name): [string, unknown] => [name, (entry as Record<string, unknown>)[name]]);
    if (!counts.every(([, count]) => isCount(count))) return undefined;
    queues.push({ queue: textOf(queue), ...Object.fromEntries(counts) } as NamedQueue<Count>);
  }
  return queues;
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}

/** Restores the bytes that the checksum covers: no byte order mark, no surrounding whitespace, and one line feed. */
function asExported(line: Uint8Array): Uint8Array {
  let start = BYTE_ORDER_MARK.every((byte, at) => line[at] === byte) ? BYTE_ORDER_MARK.length : 0;
  let end = line.length;
  while (end > start && WHITESPACE.includes(line[end - 1] ?? 0)) end--;
  while (start < end && WHITESPACE.includes(line[start] ?? 0)) start++;
  if (line[end] === LINE_FEED) return line.subarray(start, end + 1);
  return joinChunks([line.subarray(start, end), Uint8Array.of(LINE_FEED)]);
}

/** Yields lines with their newlines, including an unterminated last line. */
async function* linesOf(chunks: ExportChunks): AsyncGenerator<Uint8Array> {
  let parts: Uint8Array[] = [];
  let length = 0;
  let lengthMax = FIRST_LINE_BYTES_MAX;
  for await (const given of chunks) {
    const chunk = typeof given === "string" ? utf8Of(given) : given;
    let from = 0;
    for (let end = chunk.indexOf(LINE_FEED); end >= 0; end = chunk.indexOf(LINE_FEED, from)) {
      parts.push(chunk.subarray(from, end + 1));
      yield joinChunks(parts);
      parts = [];
      length = 0;
      lengthMax = LINE_BYTES_MAX;
      from = end + 1;
    }
    if (from === chunk.length) continue;
    length += chunk.length - from;
    if (length > lengthMax) {
      throw new EchoMQError("bad_export", `A line has more than ${lengthMax} bytes: this is not an export file`, {
        details: { reason: "format" },
      });
    }
    // Copy, because the caller may reuse its buffer.
    parts.push(new Uint8Array(chunk.subarray(from)));
  }
  if (length > 0) yield joinChunks(parts);
}

/** Concatenates chunks. A single chunk is returned without copying. */
function joinChunks(parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length === 1) return parts[0] as Uint8Array;
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/** Checks that this engine can import the protocol version. */
function assertSameWire({ wire }: ExportHeader, wireVersion: string): void {
  if (wire === wireVersion) return;
  throw new EchoMQError(
    "bad_export",
    `The export uses protocol ${quote(wire)}, but the target uses ${quote(wireVersion)}: migrate the source ` +
      "to that version first (node_modules/echomq/docs/operate/shared-mode.md)",
    { details: { reason: "wire", wire, wireVersion, line: 1 } },
  );
}
