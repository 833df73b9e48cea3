/**
 * Reads whole snapshots, given their entries (docs/protocol/snapshots.md).
 *
 * A snapshot never changes, so plain commands can read it, in as many slices as it needs. They cost the server a
 * quarter of what a script would. Only an archiver can interfere, by dropping all of a snapshot's keys at once.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { NO_REASON, REMOVED_ERROR } from "../../protocol/shared-values.ts";
import { recordedDeath, stopError } from "../../transition/store/facts.ts";
import { jobPartKey, SNAPSHOT_PARTS, snapshotKey, typeOfPart } from "../../transition/store/keys.ts";
import type { KeyRecord } from "../admin/transfer/export-line.ts";
import { bytesReply, pairsOf, unexpected } from "../command/command-reply.ts";
import { keySlices } from "../command/key-slices.ts";
import { marksOf } from "../job/job-marks.ts";
import type { EndingKind, PastJob } from "./past-job.ts";

/** A past job that still waits on the server. */
export interface Snapshot extends PastJob {
  /** Its member of `past:waiting`. */
  readonly entry: Bytes;
  /** What it counts for in the backlog. */
  readonly bytes: number;
}

/** Snapshots that were read together. */
export interface SnapshotPage {
  readonly snapshots: Snapshot[];
  /** Whether some of the listed ones were left out because of their size. */
  readonly hasMore: boolean;
}

interface Entry extends Pick<Snapshot, "entry" | "id" | "sequence" | "bytes"> {
  readonly hasParts: boolean;
  readonly kind: string;
  readonly time: Bytes;
}

/** A page ends with the snapshot that takes it past this size. */
const PAGE_BYTES = 2 * 2 ** 20;

/** The hash of a smaller snapshot is read with one command. */
const SLICED_FROM_BYTES = 2 ** 18;

const WORKFLOW_PARTS = ["dependencies", "steps"];

const ENTRY = /^(\d{16})([+-])(\d+) (\w+)@(\d+)\n[^\0]*\0(.*)$/s;

/** What only an unfinished job has, and the server has not deleted because it did not retain the job. */
const LIVE_FIELDS = "owner held reserved drained kept wait waiters watch follows follow_at next due".split(" ");

/** Reads a page of the snapshots whose entries `list` returns. If one is dropped meanwhile, it starts again. */
export async function readSnapshots(engine: Engine, base: Bytes, list: () => Promise<Bytes[]>): Promise<SnapshotPage> {
  // A snapshot that is still listed without its keys was deleted by hand, and must not stop the others.
  for (let missing = new Set<Bytes>(); ;) {
    const listed = (await list()).map(parseEntry);
    const page = firstPage(listed);
    const keys = await Promise.all(page.map((entry) => readKeys(engine, base, entry)));
    const gone = new Set(page.filter((_, at) => keys[at] === undefined).map(({ entry }) => entry));
    if (gone.isSubsetOf(missing)) {
      return { snapshots: page.map((entry, at) => snapshotOf(entry, keys[at])), hasMore: page.length < listed.length };
    }
    missing = gone;
  }
}

function firstPage(entries: readonly Entry[]): readonly Entry[] {
  let total = 0;
  for (const [at, { bytes }] of entries.entries()) {
    total += bytes;
    if (total >= PAGE_BYTES) return entries.slice(0, at + 1);
  }
  return entries;
}

/** Decodes a member of `past:waiting`. */
export function parseEntry(entry: Bytes): Entry {
  const [, sequence, sign, bytes, kind = "", time = "", id] = ENTRY.exec(entry) ?? [];
  if (id === undefined) throw unexpected(entry);
  return { entry, id, sequence: Number(sequence), bytes: Number(bytes), hasParts: sign === "+", kind, time };
}

type Keys = Pick<PastJob, "fields" | "sideKeys">;

/** Resolves to `undefined` if the snapshot is gone. Its hash is read last, to show that the rest was still there. */
async function readKeys(engine: Engine, base: Bytes, entry: Entry): Promise<Keys | undefined> {
  const key = snapshotKey(base, String(entry.sequence));
  const sideKeys = entry.hasParts ? await readParts(engine, key) : [];
  const isSliced = entry.bytes >= SLICED_FROM_BYTES;
  const fields = pairsOf(isSliced ? await readItems(engine, key, "hash") : await engine.command(["HGETALL", key]));
  if (fields.size === 0 || (isSliced && (await engine.command(["EXISTS", key])) === 0)) return undefined;
  return { fields, sideKeys };
}

/** Most jobs have only a workflow's parts, so it reads all of them only if there are more. */
async function readParts(engine: Engine, snapshot: Bytes): Promise<KeyRecord[]> {
  const read = async (parts: readonly Bytes[]) =>
    (await Promise.all(parts.map((part) => readPart(engine, snapshot, part)))).filter(({ items }) => items.length > 0);
  const keys = SNAPSHOT_PARTS.map((part) => jobPartKey(snapshot, part));
  const [count, usual] = await Promise.all([engine.command(["EXISTS", ...keys]), read(WORKFLOW_PARTS)]);
  if (count === usual.length) return usual;
  return [...usual, ...(await read(SNAPSHOT_PARTS.filter((part) => !WORKFLOW_PARTS.includes(part))))];
}

async function readPart(engine: Engine, snapshot: Bytes, suffix: Bytes): Promise<KeyRecord> {
  const type = typeOfPart(suffix) as "hash" | "list" | "zset" | "string";
  const items = await readItems(engine, jobPartKey(snapshot, suffix), type);
  return { suffix, type, items, isFirst: true, expiresAt: undefined };
}

async function readItems(engine: Engine, key: Bytes, type: "hash" | "list" | "zset" | "string"): Promise<Bytes[]> {
  if (type === "string") {
    const value = await engine.command(["GET", key]);
    return value === null ? [] : [bytesReply(value)];
  }
  const items: Bytes[] = [];
  for await (const slice of keySlices(engine, key, type)) items.push(...slice);
  return type === "hash" ? [...pairsOf(items)].flat() : items;
}

/** Gives the job the fields that it would have if retention had kept it. */
function snapshotOf({ entry, id, sequence, bytes, kind, time }: Entry, keys: Keys | undefined): Snapshot {
  const { fields, sideKeys } = keys ?? { fields: new Map<string, Bytes>(), sideKeys: [] };
  const owner = fields.get("owner");
  if (owner && fields.has("started_at")) fields.set("worker", owner);
  for (const name of LIVE_FIELDS) fields.delete(name);
  fields.set("state", kind === "completed" || kind === "restarted" ? "completed" : "dead").set("finished_at", time);
  if (kind === "removed") {
    const reason = fields.get("cancel");
    fields.set("last_error", reason === undefined ? REMOVED_ERROR : stopError(reason) || NO_REASON);
    if (reason !== undefined) fields.set("withdrawn", reason);
  }
  return { entry, id, sequence, bytes, ending: endingOf(kind, fields, time), fields, sideKeys };
}

/** The server tells only deaths from removals. The job's fields say which of them were cancellations or expiries. */
function endingOf(kind: string, fields: Map<string, Bytes>, time: Bytes): EndingKind {
  if (kind === "removed") return fields.has("cancel") ? "cancelled" : kind;
  if (kind !== "dead") return kind as EndingKind;
  if (recordedDeath(fields.get("death_cause") ?? false, time) === "expired") return "expired";
  const { stopCause, cleanUp } = marksOf(fields);
  return stopCause === "requested" && cleanUp !== "failed" ? "cancelled" : kind;
}
