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
import { type Bytes, bytesOf, textOf, utf8Of } from "../../protocol/bytes.ts";
import { idTime } from "../../protocol/id.ts";
import { NAME_DEFAULT } from "../../protocol/shared-values.ts";
import { type Item, type RecordType, textFrom } from "../admin/transfer/export-line.ts";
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

/** How much of a record is encoded before the event loop gets a turn: about 2 ms of work. */
const SLICE_CHARACTERS = 2 ** 18;

/** PostgreSQL's text cannot hold NUL. */
export function columnText(text: string | undefined): string | null {
  return text?.replaceAll("\0", "\uFFFD") ?? null;
}

/** Returns a job's row. A plain one has no `data`, `result` or `error`, which a user's index or check could refuse. */
export async function rowOf(job: PastJob, ports: Ports, { isPlain = false } = {}): Promise<HistoryRow> {
  const { id, sequence, ending, fields } = job;
  const text = (name: string) => (fields.has(name) ? columnText(textOf(fields.get(name) ?? "")) : null);
  const rest = new Map(fields);
  const [data = null, result = null] = (isPlain ? [] : ["payload", "result"]).map((name) => {
    const lifted = readable(rest.get(name));
    if (lifted !== undefined) rest.delete(name);
    return lifted;
  });
  const error = fields.get("state") === "dead" && !isPlain ? text("last_error") : null;
  const record = await joined(recordParts({ ...job, fields: rest }), ports);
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
    scheduler_id: columnText(readOverrides(text("opts") ?? "").occurrence?.schedulerId),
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

function wholeOf(field: Bytes | undefined): number | null {
  return field && Number.isSafeInteger(Number(field)) ? Number(field) : null;
}

/** The text of bytes that both databases store unchanged. */
function readable(bytes: Bytes | undefined): string | undefined {
  const text = bytes === undefined || bytes.includes("\0") ? undefined : textFrom(bytes);
  return typeof text === "string" ? text : undefined;
}

function valueOf(bytes: Bytes): Value {
  const whole = readable(bytes);
  if (whole !== undefined) return whole;
  const end = bytes.indexOf("\n") + 1;
  const text = readable(bytes.slice(0, end));
  return { text: text ?? "", base64: btoa(text === undefined ? bytes : bytes.slice(end)) };
}

function bytesIn(value: Value): Bytes {
  return typeof value === "string" ? bytesOf(value) : bytesOf(value.text) + atob(value.base64);
}

function* recordParts({ fields, sideKeys }: PastJob): Generator<string> {
  const job = { suffix: "job", type: "hash", items: [...fields].flat() as readonly Item[] };
  for (const key of [job, ...sideKeys]) {
    yield `${key === job ? "{" : ","}${JSON.stringify(key.suffix)}:{"type":"${key.type}","items":[`;
    const value = (at: number) => valueOf(key.items[at] as Bytes);
    const isHash = key.type === "hash";
    for (let at = 0; at < key.items.length; at += isHash ? 2 : 1)
      yield (at === 0 ? "" : ",") + JSON.stringify(isHash ? [value(at), value(at + 1)] : value(at));
    yield "]}";
  }
  yield "}";
}

/** Returns UTF-8, which a driver only copies. It would encode a long string in one go. */
async function joined(parts: Iterable<string>, ports: Ports): Promise<Uint8Array> {
  const slices: Uint8Array[] = [];
  let text = "";
  for (const part of parts) {
    text += part;
    if (text.length < SLICE_CHARACTERS) continue;
    slices.push(utf8Of(text));
    text = "";
    await new Promise<void>((resolve) => ports.later(resolve));
  }
  if (slices.length === 0) return utf8Of(text);
  slices.push(utf8Of(text));
  const whole = new Uint8Array(slices.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const slice of slices) {
    whole.set(slice, at);
    at += slice.length;
  }
  return whole;
}
