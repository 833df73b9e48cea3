/**
 * Job and deduplication IDs that do not fit in a key name. Such an ID is stored as its start and its SHA-256 hash. The
 * full text stays in the job's options, and in an expiring key for events and parents that outlive the job.
 */

import { JOB_ID_BYTES_MAX } from "../../core/support/defaults.ts";
import { aliasName } from "../../features/deduplication/dedup-name.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { ALIAS_PREFIX, NAME_BYTES_MAX } from "../../protocol/shared-values.ts";
import { sha256 } from "../../runtime/platform/sha256.ts";
import type { QueueStore } from "./queue-store.ts";

const START = /^.{0,32}/su;
const SHORTENED = /~sha256-([0-9a-f]{64})$/;

/** No character takes more than three bytes of a name, escaped or not. */
const ALWAYS_FITS = JOB_ID_BYTES_MAX / 3;

const HOUR_MS = 3_600_000;

/** A parent may read its children's keys long after they were removed. */
const CHILD_TTL_MS = 30 * 24 * HOUR_MS;

function shortForm(id: string): string {
  return `${START.exec(id)?.[0]}~sha256-${sha256(id)}`;
}

const escapedBytes = (id: string) => bytesOf(id).length + 2 * (id.match(/[%{}\0]/g)?.length ?? 0);

/** Returns a job ID in the form in which it is stored. */
export function shortJobId(id: string): string {
  return id.length <= ALWAYS_FITS || escapedBytes(id) <= JOB_ID_BYTES_MAX ? id : shortForm(id);
}

/** Returns a deduplication ID in the form in which it is stored. One that needs no escaping has no prefix. */
export function shortDedupId(id: string): string {
  return !/^%|[{}\0]/.test(id) && bytesOf(id).length <= NAME_BYTES_MAX ? id : shortJobId(id);
}

export const isShortened = (id: string): boolean => id.length > 64 && SHORTENED.test(id);

const keyOf = (short: string) => `de:%of:${ALIAS_PREFIX}${SHORTENED.exec(short)?.[1]}`;

/** Call this before a job is added or may be deleted. If it fails, later events show the shortened ID. */
export function rememberLongId(store: QueueStore, id: string | undefined, { isChild = false } = {}): void {
  if (typeof id !== "string" || shortJobId(id) === id) return;
  store
    .command("SET", keyOf(shortForm(id)), bytesOf(id), "PX", isChild ? CHILD_TTL_MS : HOUR_MS)
    .catch(store.session.report);
}

/** Returns the full text of a stored ID. If that is no longer known, the shortened ID names the same job. */
export async function fullIdOf(store: QueueStore, id: string): Promise<string> {
  if (!isShortened(id)) return id;
  const remembered = await store.command<Bytes | null>("GET", keyOf(id));
  if (remembered !== null) return textOf(remembered);
  const opts = (await store.job(aliasName(id)))?.opts;
  return opts === undefined ? id : ((JSON.parse(textOf(opts)) as { jobId?: string }).jobId ?? id);
}
