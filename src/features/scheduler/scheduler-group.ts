/**
 * Finds, validates and batches the schedulers of a group, for `syncJobSchedulers`.
 *
 * A scheduler's group is a member of its stored policy, which transitions do not read and every release ignores unknown
 * members of. So a scheduler keeps its ID and its next run when it joins a group.
 */

import { assertKnownOptions, assertName, invalidOption } from "../../core/support/option-check.ts";
import { textOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { SCHEDULERS_MAX } from "../../protocol/shared-values.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { storedGroup } from "./scheduler-info.ts";
import { tooManySchedulers } from "./scheduler-limit.ts";
import type { RepeatOptions, SchedulerTemplate } from "./scheduler-options.ts";
import { readSchedulerPage } from "./stored-schedulers.ts";

/** One scheduler for `syncJobSchedulers`: the arguments of `upsertJobScheduler` in one object. */
export interface SchedulerEntry<Name extends string = string, Data = unknown> extends SchedulerTemplate<Name, Data> {
  readonly id: string;
  readonly repeat: RepeatOptions;
}

/** A {@link SchedulerEntry} for any job of a job map. */
export type SchedulerEntryOf<Payloads> = {
  [Name in keyof Payloads & string]: SchedulerEntry<Name, Payloads[Name]>;
}[keyof Payloads & string];

/** What `syncJobSchedulers` did, as scheduler IDs. */
export interface SchedulerSync {
  readonly added: string[];
  readonly replaced: string[];
  readonly unchanged: string[];
  readonly removed: string[];
}

/** A sync reads every scheduler of the queue, this many at a time. */
const PAGE_SIZE = 1000;

/** How many schedulers share their round trips. */
const BATCH_SIZE = 100;

const ENTRY_TABLE = {
  owner: "a scheduler in the list",
  known: ["id", "repeat", "name", "data", "opts"],
  foreign: {
    ...Object.fromEntries(["pattern", "every", "tz"].map((name) => [name, "put it in repeat"])),
    template: "put name, data and opts beside id",
    options: "it is called opts",
  },
  example: '{ id: "daily", repeat: { pattern: "0 6 * * *" }, name: "report" }',
};

/** Checks the form of a group's list. Throws `full`, `invalid_name`, `invalid_option` and `unknown_option`. */
export function assertGroupList(group: string, entries: readonly SchedulerEntry[]): void {
  assertName(group, "scheduler group", { mayBeEmpty: false });
  if (entries.length > SCHEDULERS_MAX) throw tooManySchedulers(`the list of ${entries.length} has changed nothing`);
  const ids = new Set<string>();
  for (const entry of entries) {
    if (entry === undefined) throw invalidOption("A scheduler in the list", ENTRY_TABLE.example, entry);
    assertKnownOptions(entry, ENTRY_TABLE);
    if (ids.has(entry.id)) throw new EchoMQError("invalid_option", `The scheduler ${quote(entry.id)} is listed twice`);
    ids.add(entry.id);
  }
}

/**
 * Returns the IDs of the group's schedulers that are not among `listed`, and of the listed ones with a limit. Firing
 * only moves a scheduler towards the last page, so none is missed.
 *
 * @throws EchoMQError `invalid_option` if a listed scheduler belongs to another group.
 */
export async function readGroup(
  { engine, queue }: QueuePlace,
  group: string,
  listed: ReadonlySet<string>,
): Promise<{ readonly unlisted: string[]; readonly limited: ReadonlySet<string> }> {
  const unlisted = new Set<string>();
  const limited = new Set<string>();
  let cursor: string | undefined;
  do {
    const page = await readSchedulerPage(engine, queue, { cursor, limit: PAGE_SIZE });
    for (const { name, record } of page.stored) {
      const id = textOf(name);
      const owner = storedGroup(record);
      if (owner === group && !listed.has(id)) unlisted.add(id);
      if (record.has("limit") && listed.has(id)) limited.add(id);
      if (owner !== undefined && owner !== group && listed.has(id)) {
        const message = `The scheduler ${quote(id)} belongs to the group ${quote(owner)}. Remove it from that group first, or choose another ID.`;
        throw new EchoMQError("invalid_option", message, { details: { id, group: owner } });
      }
    }
    ({ cursor } = page);
  } while (cursor !== undefined);
  return { unlisted: [...unlisted], limited };
}

/** Yields the results in order. A failure ends it, but only when no other write of its batch is in flight. */
export async function* inBatches<Item, Result>(
  items: readonly Item[],
  write: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  for (let at = 0; at < items.length; at += BATCH_SIZE) {
    const writes = items.slice(at, at + BATCH_SIZE).map(write);
    await Promise.allSettled(writes);
    yield* writes;
  }
}
