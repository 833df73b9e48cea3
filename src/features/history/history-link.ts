/**
 * The link between a queue's store and its rows. Both hold the same random name, so a second store on the same
 * database, such as staging, can neither read production's jobs nor run them again. Both also hold the highest saved
 * sequence number, which the database gets first: if it has the lower one, it was restored from a backup.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import type { History } from "./history.ts";
import type { PageLimits, RowFilter } from "./history-listing.ts";
import type { LastEnding, Owner, RowPage } from "./history-tables.ts";
import { type HistoryStatus, SnapshotCommands } from "./snapshot-commands.ts";

/** The rows of one queue, for a reader. */
export interface QueueRows {
  /** Whether the database lacks rows that the server has saved, and no archiver has noted that as a gap yet. */
  readonly isRewound: boolean;
  list(filter: RowFilter, limits: PageLimits): Promise<RowPage>;
  lastEndings(ids: readonly string[], upTo: number): Promise<Map<string, LastEnding>>;
}

/** The stores of `memory:` end with their process and follow each other, so they share a link. */
const MEMORY_LINK = "memory";

/** Whether the server knows of a history, even if it is turned off. */
export function hasHistory({ policy, link, savedSequence, waitingCount }: HistoryStatus): boolean {
  return policy !== undefined || link !== undefined || savedSequence !== undefined || waitingCount > 0;
}

/**
 * Returns `undefined` if the queue has no rows. It only reads, and leaves the database alone for a queue without
 * history. Throws `history_unavailable` unless the store and the database name each other.
 */
export async function openRows(
  place: QueuePlace,
  { tables, isDeclared }: History,
  given?: HistoryStatus,
): Promise<QueueRows | undefined> {
  const status = given ?? (await new SnapshotCommands(place.engine, place.queue).status());
  const owner = isDeclared || hasHistory(status) ? await readOwner(place, { tables }, status) : undefined;
  if (owner === undefined) return undefined;
  return {
    isRewound: isRewound(owner, status),
    list: (filter, limits) => tables.list(owner, filter, limits),
    lastEndings: (ids, upTo) => tables.lastEndings(owner, ids, upTo),
  };
}

/** Like {@link openRows}, for a writer. It links a new queue, and notes a restored database as a gap. */
export async function linkRows(place: QueuePlace, history: History, status: HistoryStatus): Promise<Owner> {
  const commands = new SnapshotCommands(place.engine, place.queue);
  const owner = await readOwner(place, history, status);
  if (owner === undefined) {
    await history.tables.claim(place.queue, await commands.link(newLink(place.engine)));
    // Another store may have claimed it first. From now on, a database without the queue is the wrong one.
    const claimed = await readOwner(place, history, await commands.status());
    if (claimed === undefined) throw unlinked("This database lacks", place.queue);
    await commands.noteSaved(claimed.saved);
    return claimed;
  }
  if (isRewound(owner, status)) {
    const time = owner.saved === 0 ? "its start" : new Date(owner.saved / 1000).toISOString();
    await commands.noteGap(`The database has gone back to ${time}. Later rows are missing. Repeat later erasures.`);
    await commands.noteSaved(owner.saved);
  }
  return owner;
}

/** Makes this store and this database each other's, whatever either was linked to. */
export async function attachRows({ engine, queue }: QueuePlace, { tables }: History): Promise<void> {
  const commands = new SnapshotCommands(engine, queue);
  const link = newLink(engine);
  // This refuses a later release's rows.
  await tables.owner(queue);
  await tables.claim(queue, link, { replaces: true });
  // Readers are refused until the link is stored, so none misses the gap.
  await commands.noteGap("The database was attached to this store.");
  await commands.noteSaved(0);
  await commands.link(link, { replaces: true });
}

/** Returns the queue's entry, or `undefined` if it is not linked yet. Throws if it is not this store's. */
export async function readOwner(
  { engine, queue }: QueuePlace,
  { tables }: Pick<History, "tables">,
  status: HistoryStatus,
): Promise<Owner | undefined> {
  const owner = await tables.owner(queue);
  if (owner === undefined) {
    if (status.savedSequence === undefined) return undefined;
    throw unlinked("This database lacks", queue);
  }
  // The queue may have been linked since the status was read.
  const link = engine.isInMemory === true ? MEMORY_LINK : status.link;
  if (owner.link === (link ?? (await new SnapshotCommands(engine, queue).status()).link)) return owner;
  throw unlinked("Another store owns", queue);
}

function isRewound({ saved }: Owner, { savedSequence = 0 }: HistoryStatus): boolean {
  return saved < savedSequence;
}

function newLink({ isInMemory, ports }: Engine): string {
  return isInMemory === true ? MEMORY_LINK : `${ports.clock.now().toString(36)}${ports.random().toString(36).slice(1)}`;
}

function unlinked(fault: string, queue: string): EchoMQError {
  const advice = 'Check both URLs. If the server or the database was replaced, call setHistory("attach").';
  return new EchoMQError("history_unavailable", `${fault} the history of queue ${quote(queue)}. ${advice}`);
}
