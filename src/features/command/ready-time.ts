/** Reads since when pending jobs have been ready to run. */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { idTime, isValidId } from "../../protocol/id.ts";
import { listOf, numberReply } from "./command-reply.ts";
import type { QueueKeys } from "./queue-keys.ts";

/** Maximum priorities per set to search for the oldest job. */
const PRIORITIES_MAX = 64;

/** Jobs checked behind one that became ready after its add, and how many are read at once. */
const FOLLOWERS_MAX = 50;
const FOLLOWERS_AT_ONCE = 5;

/** The fields of a job hash that say when it became ready. */
export const READY_FIELDS = ["ready_at", "due"] as const;

/** Timestamps of a pending job, in Unix ms. */
export interface ReadyTime {
  readonly id: string;
  readonly addedAt: number;
  /**
   * The end of its last delay, wait for children or interrupted run, otherwise `addedAt`. In an ordered lane
   * it can be in the future.
   */
  readonly readyAt: number;
}

/** Returns `undefined` for an ID that holds no time. */
export async function readReadyTime(
  engine: Pick<Engine, "command">,
  keys: QueueKeys,
  id: string,
): Promise<ReadyTime | undefined> {
  if (!isValidId(id)) return undefined;
  return readyTimeOf(id, listOf(await engine.command(["HMGET", keys.row(id), ...READY_FIELDS])));
}

/** Like {@link readReadyTime}, for a valid ID and the values of its job's {@link READY_FIELDS}. */
export function readyTimeOf(id: string, values: readonly unknown[]): ReadyTime {
  const addedAt = idTime(id).getTime();
  return { id, addedAt, readyAt: Math.max(addedAt, ...values.map(Number).filter(Number.isSafeInteger)) };
}

/** The earlier of two times, either of which may be unknown. */
export function earlier(a: number | undefined, b: number | undefined): number | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return Math.min(a, b);
}

/** Returns when {@link readOldestReadyJob} became ready. */
export async function readOldestReadyTime(engine: Engine, keys: QueueKeys, key: Bytes): Promise<number | undefined> {
  return (await readOldestReadyJob(engine, keys, key))?.readyAt;
}

/**
 * Returns the job of the waiting set `key` that became ready first. Checks only the first priorities. Within each, it
 * samples both ends of the jobs placed at the front, the first job in ID order, and the first job placed at the back.
 */
export async function readOldestReadyJob(
  engine: Pick<Engine, "command">,
  keys: QueueKeys,
  key: Bytes,
): Promise<ReadyTime | undefined> {
  let oldest: ReadyTime | undefined;
  const check = async (...range: string[]) => {
    const read = async (offset: number, count: number, ...more: string[]) => {
      const parts = ["ZRANGE", key, ...range, "BYSCORE", "LIMIT", String(offset), String(count), ...more];
      return listOf(await engine.command(parts)).flat() as unknown[];
    };
    const [id, score] = await read(0, 1, "WITHSCORES");
    if (typeof id !== "string") return undefined;
    let ids: unknown[] = [id];
    for (let offset = 1; ids.length > 0; offset += FOLLOWERS_AT_ONCE) {
      const times = await Promise.all(ids.map((each) => readReadyTime(engine, keys, String(each))));
      for (const time of times) if (time !== undefined && time.readyAt < (oldest?.readyAt ?? Infinity)) oldest = time;
      // A job that was delayed returns ahead of younger ones, which may have been ready for longer.
      if (offset > FOLLOWERS_MAX || times.some((time) => time?.readyAt === time?.addedAt)) break;
      ids = await read(offset, FOLLOWERS_AT_ONCE);
    }
    return Number(score);
  };
  let above = "-inf";
  for (let seen = 0; seen < PRIORITIES_MAX; seen++) {
    const score = await check(above, "+inf");
    if (score === undefined || !Number.isFinite(score)) return oldest;
    // Skip further reads if the set has only one priority.
    if (seen === 0 && numberReply(await engine.command(["ZCOUNT", key, `(${score}`, "+inf"])) === 0) return oldest;
    const priority = Math.round(score);
    if (score < priority) await check(`(${priority}`, "-inf", "REV");
    above = score === priority ? `(${priority}` : String(score < priority ? priority : priority + 0.5);
  }
  return oldest;
}
