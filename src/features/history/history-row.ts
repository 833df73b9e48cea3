/**
 * Converts between a past job and its row. The row holds the stored bytes, so neither way needs a codec or a key.
 *
 * The column `record` has the job's keys, without the fields that are in `data` and `result`:
 *
 *   {"job":{"type":"hash","items":[["name","send"],…]},"logs":{"type":"list","items":["…"]},"steps":…}
 *
 * Bytes that are not UTF-8, or have a NUL, are `{"text":…,"base64":…}`: their first line if it is text, and the rest.
 * So PostgreSQL can parse every record, and the view of steps can read the header of an encrypted one.
 */

import type { Ports } from "../../core/engine/ports.ts";
import { headlineOf } from "../../core/support/error-headline.ts";
import { type Bytes, bytesOf, pooledArrayOf, textOf } from "../../protocol/bytes.ts";
import { idTime } from "../../protocol/id.ts";
import { NAME_DEFAULT } from "../../protocol/shared-values.ts";
import { type KeyRecord, type RecordType, textFrom } from "../admin/transfer/export-line.ts";
import { aliasText } from "../deduplication/dedup-name.ts";
import { decodeTags } from "../job/job-tags.ts";
import { readOverrides } from "../job/stored-options.ts";
import { type COLUMNS, FORMAT } from "./history-schema.ts";
import type { EndingKind, PastJob } from "./past-job.ts";

declare function atob(base64: string): Bytes;
declare function btoa(bytes: Bytes): string;

/** The values that one ending is inserted with. */
export type HistoryRow = Record<Exclude<keyof typeof COLUMNS, "queue">, string | number | Uint8Array | null> & {
  readonly sequence: number;
  readonly finished_at: number;
};

type Value = string | { readonly text: string; readonly base64: string };

/** How much of a record or a page is encoded before the event loop gets a turn: about 2 ms of work. */
const SLICE_CHARACTERS = 2 ** 18;
const SLICE_ROWS = 50;

/** PostgreSQL's text cannot hold NUL. */
export function columnText(text: string | undefined): string | null {
  return text?.replaceAll("\0", "\uFFFD") ?? null;
}

/** Returns a job's row. A plain one has no `data`, `result` or `error`, which a user's index or check could refuse. */
export async function rowOf(job: PastJob, ports: Ports, { isPlain = false } = {}): Promise<HistoryRow> {
  const { id, sequence, ending, fields } = job;
  const text = (name: string) => (fields.has(name) ? columnText(textOf(fields.get(name) ?? "")) : null);
  const data = isPlain ? null : readable(fields.get("payload"));
  const result = isPlain ? null : readable(fields.get("result"));
  const rest: Bytes[] = [];
  for (const [name, value] of fields)
    if ((name !== "payload" || data === null) && (name !== "result" || result === null)) rest.push(name, value);
  const error = fields.get("state") === "dead" && !isPlain ? text("last_error") : null;
  const record = await recordOf([{ suffix: "job", type: "hash", items: rest }, ...job.sideKeys], ports);
  const opts = text("opts") ?? "";
  const tags = decodeTags(fields.get("tags") ?? "");
  return {
    id,
    sequence,
    finished_at: wholeOf(fields.get("finished_at")) ?? 0,
    ending,
    format: FORMAT,
    bytes: record.length + (data?.length ?? 0) + (result?.length ?? 0),
    name: text("name") ?? NAME_DEFAULT,
    job_id: columnText(aliasText(fields.get("alias") ?? "")),
    lane: text("group"),
    scheduler_id: opts.includes('"repeat"') ? columnText(readOverrides(opts).occurrence?.schedulerId) : null,
    parent_id: text("parent"),
    tags: tags.length === 0 ? null : JSON.stringify(tags),
    created_at: idTime(id).getTime(),
    started_at: wholeOf(fields.get("started_at")),
    attempts: wholeOf(fields.get("attempts")) ?? 0,
    error: error && headlineOf(error),
    data,
    result,
    record,
  };
}

/** Returns the rows of a page, and lets the event loop run in between. */
export async function rowsOf(jobs: readonly PastJob[], ports: Ports): Promise<HistoryRow[]> {
  const rows: HistoryRow[] = [];
  for (const job of jobs) {
    if (rows.length % SLICE_ROWS === 0) await nextTurn(ports);
    rows.push(await rowOf(job, ports));
  }
  return rows;
}

/** Reverses {@link rowOf}, for a row as the database returns it. */
export function pastJobOf({ id, sequence, ending, data, result, record }: Record<string, unknown>): PastJob {
  const keys = JSON.parse(String(record)) as Record<string, { type: RecordType; items: (Value | Value[])[] }>;
  const { job = { items: [] }, ...others } = keys;
  const fields = new Map((job.items as [Value, Value][]).map(([name, value]) => [bytesIn(name), bytesIn(value)]));
  if (typeof data === "string") fields.set("payload", bytesOf(data));
  if (typeof result === "string") fields.set("result", bytesOf(result));
  const sideKeys = Object.entries(others).map(([suffix, { type, items }]) => {
    return { suffix, type, items: items.flat().map(bytesIn), isFirst: true, expiresAt: undefined };
  });
  return { id: String(id), sequence: Number(sequence), ending: ending as EndingKind, fields, sideKeys };
}

function nextTurn(ports: Ports): Promise<void> {
  return new Promise((resolve) => ports.later(resolve));
}

function wholeOf(field: Bytes | undefined): number | null {
  return field && Number.isSafeInteger(Number(field)) ? Number(field) : null;
}

/** The text of bytes that both databases store unchanged. */
function readable(bytes: Bytes | undefined): string | null {
  const text = bytes === undefined || bytes.includes("\0") ? undefined : textFrom(bytes);
  return typeof text === "string" ? text : null;
}

/** Its texts stay UTF-8 bytes. JSON escapes only ASCII in them, so the record needs no encoding. */
function valueOf(bytes: Bytes): Value {
  if (readable(bytes) !== null) return bytes;
  const line = bytes.slice(0, bytes.indexOf("\n") + 1);
  const text = readable(line) === null ? "" : line;
  return { text, base64: btoa(bytes.slice(text.length)) };
}

function bytesIn(value: Value): Bytes {
  return typeof value === "string" ? bytesOf(value) : bytesOf(value.text) + atob(value.base64);
}

/** Returns UTF-8, which a driver only copies. It would encode a long string in one go. */
async function recordOf(
  keys: readonly Pick<KeyRecord, "suffix" | "type" | "items">[],
  ports: Ports,
): Promise<Uint8Array> {
  const slices: Uint8Array[] = [];
  let text = "";
  for (const key of keys) {
    text += `${key === keys[0] ? "{" : "]},"}${JSON.stringify(key.suffix)}:{"type":"${key.type}","items":[`;
    const items = key.items as readonly Bytes[];
    const isHash = key.type === "hash";
    for (let at = 0; at < items.length; at += isHash ? 2 : 1) {
      const first = valueOf(items[at] as Bytes);
      text += (at === 0 ? "" : ",") + JSON.stringify(isHash ? [first, valueOf(items[at + 1] as Bytes)] : first);
      if (text.length < SLICE_CHARACTERS) continue;
      slices.push(pooledArrayOf(text));
      text = "";
      await nextTurn(ports);
    }
  }
  text += "]}}";
  if (slices.length === 0) return pooledArrayOf(text);
  slices.push(pooledArrayOf(text));
  // Shared memory reaches SQLite's thread without another copy.
  const whole = new Uint8Array(new SharedArrayBuffer(slices.reduce((sum, { length }) => sum + length, 0)));
  let at = 0;
  for (const slice of slices) {
    whole.set(slice, at);
    at += slice.length;
    await nextTurn(ports);
  }
  return whole;
}
