/** Reads schedulers from both sets: `cron`, and `repeat`, which holds the fixed-interval repeats of protocol 3. */

import type { Engine } from "../../core/engine/engine.ts";
import { isRejectedFor } from "../../core/engine/rejection-reason.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { ENDED_AT } from "../../protocol/shared-values.ts";
import { cursorAfter, readScoredPage } from "../command/id-page.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import { type RepeatSet, Repeats, type ShownRepeat, wholeOf } from "./repeat-commands.ts";

/** In lookup order, for a name that is in both. */
const SETS = ["cron", "repeat"] as const;

/** Records per read. */
const RECORDS_AT_ONCE = 100;

/** A scheduler's record and its location. */
export interface StoredScheduler extends ShownRepeat {
  readonly set: RepeatSet;
  readonly name: Bytes;
}

/** Reads one scheduler; `undefined` if neither set has it. */
export async function readScheduler(engine: Engine, queue: string, name: Bytes): Promise<StoredScheduler | undefined> {
  for (const set of SETS) {
    const [stored] = await readRecords(engine, queue, set, [name]);
    if (stored !== undefined) return stored;
  }
  return undefined;
}

/** Reads a page of schedulers by next run time. Both sets have the same order, so one cursor serves both. */
export async function readSchedulerPage(
  engine: Engine,
  queue: string,
  page: { readonly cursor: string | undefined; readonly limit: number },
): Promise<{ stored: StoredScheduler[]; cursor: string | undefined }> {
  const { base } = new QueueKeys(queue);
  const pages = SETS.map(async (set) => {
    const members = await readScoredPage(engine, { ...page, key: base + set, ascending: true });
    return members.map((member) => ({ ...member, set }));
  });
  const members = (await Promise.all(pages))
    .flat()
    .sort((a, b) => a.score - b.score || Number(a.id > b.id) - Number(a.id < b.id))
    .slice(0, page.limit);
  const records = new Map<string, StoredScheduler>();
  for (const set of SETS) {
    const names = members.filter((member) => member.set === set).map(({ id }) => id);
    for (const stored of await readRecords(engine, queue, set, names)) records.set(`${set}:${stored.name}`, stored);
  }
  const last = members[page.limit - 1];
  return {
    stored: members.flatMap(({ set, id }) => records.get(`${set}:${id}`) ?? []),
    cursor: last === undefined ? undefined : cursorAfter(last),
  };
}

/** Reads the named schedulers of one set, leaving out those that are gone. */
export async function readRecords(
  engine: Engine,
  queue: string,
  set: RepeatSet,
  names: Bytes[],
): Promise<StoredScheduler[]> {
  const stored: StoredScheduler[] = [];
  for (let at = 0; at < names.length; at += RECORDS_AT_ONCE) {
    const shown = await show({ engine, queue }, set, names.slice(at, at + RECORDS_AT_ONCE));
    for (const [index, one] of shown.entries()) {
      if (one === undefined) continue;
      stored.push({ ...(set === "repeat" ? withRule(one) : one), set, name: names[at + index] ?? "" });
    }
  }
  return stored;
}

/** A record whose key has the wrong type is shown as empty, so that it hides no other. */
async function show(place: QueuePlace, set: RepeatSet, names: Bytes[]): Promise<(ShownRepeat | undefined)[]> {
  const { engine, queue } = place;
  try {
    return await new Repeats(engine).show(queue, names, set);
  } catch (error) {
    if (!isRejectedFor(error, "wrong_type")) throw error;
    if (names.length > 1) return (await Promise.all(names.map((name) => show(place, set, [name])))).flat();
    const score = await engine.command(["ZSCORE", new QueueKeys(queue).base + set, ...names]);
    return [score === null ? undefined : { nextAtMs: Number(score), record: new Map([["rule", ""]]) }];
  }
}

/** A protocol 3 repeat stores no rule: its interval counts from its next occurrence. */
function withRule({ record, nextAtMs }: ShownRepeat): ShownRepeat {
  const every = wholeOf(record.get("every_ms")) ?? 0;
  const countsFrom = nextAtMs === ENDED_AT ? (wholeOf(record.get("paused")) ?? nextAtMs) : nextAtMs;
  const rule = JSON.stringify(every === 0 ? {} : { every, offset: countsFrom % every });
  return { nextAtMs, record: new Map([["rule", rule], ...record]) };
}
