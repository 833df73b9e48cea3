/**
 * The export line format: newline-terminated JSON in UTF-8 (see docs/protocol/operator.md). Valid UTF-8 values are
 * stored as searchable text and other values as base64, so no bytes are lost.
 */

import { unlessThrown } from "../../../core/support/unless-thrown.ts";
import { type Bytes, bytesOf, isAscii, textOf } from "../../../protocol/bytes.ts";

// Node.js and browsers both have these, and they work on byte strings.
declare function atob(base64: string): Bytes;
declare function btoa(bytes: Bytes): string;

/** The format name in the header. */
export const EXPORT_FORMAT = "echomq-export";

/** The format version. Increment it if older readers would misread new files. */
export const EXPORT_VERSION = 1;

/** The JSON representation of a byte string. */
export type Text = string | { readonly base64: string };

/** One element of a key: a member, a value or a tuple. */
export type Item = Bytes | readonly Bytes[];

/** The record types. A stream is exported as several `stream*` records. */
export const RECORD_TYPES = [
  "string",
  "hash",
  "list",
  "set",
  "zset",
  "stream",
  "stream-end",
  "stream-group",
  "stream-given",
] as const;

/** One of {@link RECORD_TYPES}. */
export type RecordType = (typeof RECORD_TYPES)[number];

/** A queue key or a slice of one. A key's slices are consecutive. */
export interface KeyRecord {
  /** The part of the key after `emq:{q}:`. */
  readonly suffix: Bytes;
  readonly type: RecordType;
  readonly items: readonly Item[];
  /** Whether this is the key's first slice. */
  readonly isFirst: boolean;
  /** The expiry time in server ms, if any. */
  readonly expiresAt: number | undefined;
}

/** The first line. */
export interface HeaderLine {
  readonly format: typeof EXPORT_FORMAT;
  readonly version: number;
  /** The protocol version of the keys. */
  readonly wire: string;
  /** Identifies the export so that an interrupted import can resume. */
  readonly id: string;
  /** The server time at the start of the export, in Unix ms. */
  readonly exportedAt: number;
  /** The exported queues and their initial job counts. */
  readonly queues: readonly { readonly queue: Text; readonly jobs: number }[];
  /** The ID high-water mark of each node number. */
  readonly nodes: Readonly<Record<string, number>>;
}

/** The last line. */
export interface TrailerLine {
  readonly end: true;
  readonly queues: readonly { readonly queue: Text; readonly keys: number; readonly jobs: number }[];
  /** Lines before this one. */
  readonly lines: number;
  /** Whether the export is a consistent snapshot. */
  readonly isExact: boolean;
  /** The CRC-32 of all preceding bytes, as eight hex digits. Must be the last property. */
  readonly crc32: string;
}

/** A parsed line. Only its kind has been validated. */
export type ExportLine =
  | { readonly kind: "header"; readonly header: Record<string, unknown> }
  | { readonly kind: "queue"; readonly queue: Bytes }
  | { readonly kind: "key"; readonly record: KeyRecord }
  | { readonly kind: "trailer"; readonly trailer: Record<string, unknown> };

/** Encodes a byte string for JSON. */
export function textFrom(bytes: Bytes): Text {
  if (isAscii(bytes)) return bytes;
  const text = textOf(bytes);
  // Every invalid sequence decodes to U+FFFD.
  return !text.includes("\uFFFD") || bytesOf(text) === bytes ? text : { base64: btoa(bytes) };
}

/** Decodes a {@link Text}. Returns `undefined` if it is invalid. */
export function bytesIn(text: unknown): Bytes | undefined {
  if (typeof text === "string") return bytesOf(text);
  if (typeof text !== "object" || text === null || !("base64" in text)) return undefined;
  return typeof text.base64 === "string" ? bytesOfBase64(text.base64) : undefined;
}

/** Serializes a key record, without a newline. */
export function keyLine({ suffix, type, items, isFirst, expiresAt }: KeyRecord): string {
  return JSON.stringify({
    key: textFrom(suffix),
    type,
    items: items.map((item) => (typeof item === "string" ? textFrom(item) : item.map(textFrom))),
    ...(isFirst ? {} : { isMore: true }),
    expiresAt,
  });
}

/** Serializes the line that starts a queue's keys. */
export function queueLine(queue: Bytes): string {
  return JSON.stringify({ queue: textFrom(queue) });
}

/** Parses an export line. Returns `undefined` if it is invalid. */
export function parseExportLine(text: string): ExportLine | undefined {
  const line = unlessThrown((): unknown => JSON.parse(text));
  if (typeof line !== "object" || line === null) return undefined;
  if ("format" in line) return { kind: "header", header: line };
  if ("end" in line) return { kind: "trailer", trailer: line };
  if ("key" in line) {
    const record = recordIn(line);
    return record === undefined ? undefined : { kind: "key", record };
  }
  const queue = "queue" in line ? bytesIn(line.queue) : undefined;
  return queue === undefined ? undefined : { kind: "queue", queue };
}

function recordIn(line: object): KeyRecord | undefined {
  const { key, type, items, isMore, expiresAt } = line as Record<string, unknown>;
  const suffix = bytesIn(key);
  if (suffix === undefined || !RECORD_TYPES.includes(type as RecordType) || !Array.isArray(items)) return undefined;
  if (isMore !== undefined && isMore !== true) return undefined;
  if (expiresAt !== undefined && !Number.isSafeInteger(expiresAt)) return undefined;
  const read = items.map((item: unknown) => (Array.isArray(item) ? bytesListIn(item) : bytesIn(item)));
  if (!read.every((item) => item !== undefined)) return undefined;
  return {
    suffix,
    type: type as RecordType,
    items: read,
    isFirst: isMore !== true,
    expiresAt: expiresAt as number | undefined,
  };
}

function bytesListIn(items: readonly unknown[]): readonly Bytes[] | undefined {
  const list = items.map(bytesIn);
  return list.includes(undefined) ? undefined : (list as Bytes[]);
}

function bytesOfBase64(text: string): Bytes | undefined {
  if (text.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(text)) return undefined;
  return atob(text);
}
