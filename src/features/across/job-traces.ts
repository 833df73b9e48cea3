/**
 * Deletes what jobs leave behind when they are removed: results, output, deduplication windows, message keys, replies,
 * stored events and entries in the tag index.
 *
 * Only a job's ID leads to most of these, and no index does. So each function takes many jobs, and reads through the
 * queue's keys of that kind once.
 */

import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { isValidId } from "../../protocol/id.ts";
import { ALIAS_PREFIX, ID_BYTES } from "../../protocol/shared-values.ts";
import {
  deduplicationKey,
  eventStreamKey,
  outputKey,
  resultKey,
  tagIndexKey,
  untaggedIndexKey,
  watchKey,
} from "../../transition/store/keys.ts";
import { bytesReply, listOf, optionalBytes, pairsOf } from "../command/command-reply.ts";
import { readEach } from "../command/job-place.ts";
import { keyPages } from "../command/key-pages.ts";
import { missingAmong } from "../command/missing-jobs.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import { askName, messageKeyName } from "../deduplication/dedup-name.ts";

/** What finds a job's traces. */
export interface TracedJob {
  readonly id: string;
  readonly jobId?: string | undefined;
  readonly tags?: readonly string[] | undefined;
}

/** Jobs or entries per command. */
const PAGE = 200;

/** An alias goes with its job. A receipt holds only IDs, and keeps a repeated step from adding the job again. */
const SPARED_NAMES = [ALIAS_PREFIX, "%rq:"];

/** Ends the part of a receipt's name that stands for the job. */
const SEPARATOR = "%00";

/** For jobs that are gone. A removal deletes these keys with its job, but a completion or retention does not. */
export async function eraseOutcomes({ engine, queue }: QueuePlace, jobs: readonly TracedJob[]): Promise<void> {
  const keys = new QueueKeys(queue);
  for (const page of pagesOf(jobs)) {
    const rows = page.map(({ id }) => keys.row(id));
    await engine.command(["DEL", ...rows.flatMap((row) => [resultKey(row), outputKey(row), watchKey(row)])]);
  }
}

/** Deletes the names that point to the jobs, and the receipts of the messages that were sent to them. */
export async function eraseNames({ engine, queue }: QueuePlace, jobs: readonly TracedJob[]): Promise<void> {
  const prefix = deduplicationKey(new QueueKeys(queue).base, "");
  const ids = new Set(jobs.map(({ id }) => id));
  // A reply replaces the ID in its receipt, so only the name tells whose it is.
  const byJobId = new Set(jobs.flatMap(({ jobId }) => (jobId === undefined ? [] : receiptPrefixes(jobId))));
  const isTrace = async (key: Bytes): Promise<boolean> => {
    const name = key.slice(prefix.length);
    if (SPARED_NAMES.some((spared) => name.startsWith(spared))) return false;
    const owner = name.slice(0, name.indexOf(SEPARATOR) + SEPARATOR.length);
    const id = owner.slice(-ID_BYTES - SEPARATOR.length, -SEPARATOR.length);
    if (byJobId.has(owner) || (ids.has(id) && receiptPrefixes(id).includes(owner))) return true;
    return ids.has(optionalBytes(await engine.command(["GET", key]))?.slice(0, ID_BYTES) ?? "");
  };
  for await (const page of keyPages(engine, prefix)) {
    const verdicts = await readEach(page, isTrace);
    const traces = page.filter((_, at) => verdicts[at]);
    if (traces.length > 0) await engine.command(["DEL", ...traces]);
  }
}

/** Returns a function that deletes the jobs' stored events. Each call reads from where the last one has ended. */
export function eventEraser({ engine, queue }: QueuePlace, jobs: readonly TracedJob[]): () => Promise<void> {
  const key = eventStreamKey(new QueueKeys(queue).base);
  const ids = new Set(jobs.map(({ id }) => id));
  let from = "-";
  return async () => {
    if ((await engine.command(["EXISTS", key])) === 0) return;
    const [last] = listOf(await engine.command(["XREVRANGE", key, "+", "-", "COUNT", "1"]));
    if (last === undefined) return;
    const end = bytesReply(listOf(last)[0]);
    for (let count = PAGE; count === PAGE;) {
      const page = listOf(await engine.command(["XRANGE", key, from, end, "COUNT", String(PAGE)])).map(listOf);
      const own = page.filter(([, fields]) => ids.has(pairsOf(fields).get("job") ?? ""));
      if (own.length > 0) await engine.command(["XDEL", key, ...own.map(([entry]) => bytesReply(entry))]);
      count = page.length;
      if (count > 0) from = `(${bytesReply(page.at(-1)?.[0])}`;
    }
  };
}

/** For jobs that are gone. */
export async function eraseTags({ engine, queue }: QueuePlace, jobs: readonly TracedJob[]): Promise<void> {
  const { base } = new QueueKeys(queue);
  const entries = jobs.flatMap(({ id, tags = [] }) => tags.map((tag) => `${bytesOf(tag)}\0${id}`));
  for (const page of pagesOf(entries)) await engine.command(["ZREM", tagIndexKey(base), ...page]);
  const untagged = jobs.flatMap(({ id, tags = [] }) => (tags.length === 0 ? `\0${id}` : []));
  for (const page of pagesOf(untagged)) await engine.command(["ZREM", untaggedIndexKey(base), ...page]);
}

/** Drops the entries of all jobs that are gone, because nothing else says which tags a job had. */
export async function eraseStaleTags(place: QueuePlace): Promise<void> {
  const { base } = new QueueKeys(place.queue);
  for (const key of [tagIndexKey(base), untaggedIndexKey(base)]) await eraseStaleEntries(place, key);
}

async function eraseStaleEntries(place: QueuePlace, key: Bytes): Promise<void> {
  for (let from: Bytes | undefined = "-"; from !== undefined;) {
    const reply = await place.engine.command(["ZRANGE", key, from, "+", "BYLEX", "LIMIT", "0", String(PAGE)]);
    const entries: Bytes[] = listOf(reply).map(bytesReply);
    const ids = entries.map((entry) => entry.slice(-ID_BYTES));
    const missing = new Set(await missingAmong(place, ids.filter(isValidId)));
    const stale = entries.filter((_, at) => missing.has(ids[at] ?? ""));
    if (stale.length > 0) await place.engine.command(["ZREM", key, ...stale]);
    from = entries[PAGE - 1] && `(${entries[PAGE - 1]}`;
  }
}

/** Yields consecutive parts of a list. */
export function* pagesOf<Item>(items: readonly Item[], size = PAGE): Generator<Item[]> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size);
}

function receiptPrefixes(id: string): Bytes[] {
  return [askName(id, ""), messageKeyName(id, "")].filter((name) => name !== undefined);
}
