/**
 * Reads the room under a queue's backlog caps, for callers that must decide before they send anything. It is a
 * snapshot, and uses only commands that a producer may send.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { EXEMPT_BACKLOG, NAME_LANE_PREFIX, SCHEDULER_LANE_PREFIX } from "../../protocol/shared-values.ts";
import {
  ADMIT_LETTER_ALIAS,
  ADMIT_LETTER_DEDUP,
  ADMIT_LETTER_LANE,
  ADMIT_LETTER_LANE_LIMIT,
} from "../../transition/spec-names.generated.ts";
import { deduplicationKey, jobKey, laneAwayKey } from "../../transition/store/keys.ts";
import type { AdmitBytesRow } from "./admit-rows.ts";
import { bytesReply, listOf } from "./command-reply.ts";
import type { QueueKeys } from "./queue-keys.ts";

type Letters = Pick<AdmitBytesRow, "shape" | "values">;

/** The lanes of job names and schedulers, which inherit no cap. The empty name stands for no lane. */
const UNCAPPED_LANE = new RegExp(`^(?:${NAME_LANE_PREFIX}|${SCHEDULER_LANE_PREFIX}|$)`);

/** How many more jobs the queue and some of its lanes accept. */
export class BacklogRoom {
  #ofQueue: number;
  readonly #ofLanes: Map<Bytes, number>;

  constructor(ofQueue: number, ofLanes: Map<Bytes, number>) {
    this.#ofQueue = ofQueue;
    this.#ofLanes = ofLanes;
  }

  /** Whether the queue's own cap is reached. */
  get isQueueFull(): boolean {
    return this.#ofQueue <= 0;
  }

  /** Takes room for up to `most` jobs of a lane, and returns for how many. */
  take(lane: Bytes, most: number): number {
    const ofLane = this.#ofLanes.get(lane) ?? Infinity;
    const taken = Math.max(0, Math.min(most, ofLane, this.#ofQueue));
    this.#ofLanes.set(lane, ofLane - taken);
    this.#ofQueue -= taken;
    return taken;
  }
}

/** Whether the queue may have caps. */
export async function mayHaveCaps(engine: Engine, keys: QueueKeys): Promise<boolean> {
  return (await engine.command(["HEXISTS", keys.meta, "tenancy"])) === 1;
}

export async function readBacklogRoom(engine: Engine, keys: QueueKeys, lanes: Iterable<Bytes>): Promise<BacklogRoom> {
  const read = async (command: string, suffix: Bytes, ...rest: Bytes[]) =>
    Number(await engine.command([command, keys.base + suffix, ...rest]));
  const [cap, defaultCap, pending, scheduled, inLanes] = await Promise.all([
    read("HGET", "meta", "max_waiting"),
    read("HGET", "meta", "lane_max_waiting"),
    read("ZCARD", "pending"),
    read("ZCARD", "schedule"),
    read("ZSCORE", "gindex:depths", "{total}"),
  ]);
  const roomOf = async (lane: Bytes): Promise<[Bytes, number]> => {
    const [own, flags, depth] = await Promise.all([
      read("HGET", "gcap", lane),
      read("ZSCORE", "gexempt", lane),
      read("ZCARD", `g:${lane}:pending`),
    ]);
    const laneCap = own || (flags & EXEMPT_BACKLOG || UNCAPPED_LANE.test(lane) ? 0 : defaultCap);
    return [lane, laneCap > 0 ? laneCap - depth - (await countDelayed(engine, keys, lane)) : Infinity];
  };
  const ofLanes = new Map(await Promise.all([...new Set(lanes)].map(roomOf)));
  return new BacklogRoom(cap > 0 ? cap - pending - scheduled - inLanes : Infinity, ofLanes);
}

/** Counts the delayed jobs that a lane's cap covers. An outdated list counts as empty, as on the server. */
async function countDelayed(engine: Engine, { base, schedule }: QueueKeys, lane: Bytes): Promise<number> {
  const key = laneAwayKey(base, lane);
  const [first] = listOf(await engine.command(["ZRANGE", key, "0", "0"]));
  if (first === undefined) return 0;
  const [due, count] = await Promise.all([
    engine.command(["ZSCORE", schedule, bytesReply(first)]),
    engine.command(["ZCARD", key]),
  ]);
  return due === null ? 0 : Number(count);
}

/** The lane whose cap applies to a job; empty for none. A job with a lane limit is in a deduplication lane. */
export function cappedLaneOf({ shape, values }: Letters): Bytes {
  return shape.includes(ADMIT_LETTER_LANE_LIMIT) ? "" : (values[shape.indexOf(ADMIT_LETTER_LANE)] ?? "");
}

/** Whether a stored job has this job's deduplication ID or alias, or the given ID. Such a job needs no room. */
export async function isDuplicate(engine: Engine, { base }: QueueKeys, job: Letters, id?: string): Promise<boolean> {
  const names = [ADMIT_LETTER_DEDUP, ADMIT_LETTER_ALIAS].flatMap(
    (letter) => job.values[job.shape.indexOf(letter)] ?? [],
  );
  const keys = [...names.map((name) => deduplicationKey(base, name)), ...(id === undefined ? [] : [jobKey(base, id)])];
  return keys.length > 0 && (await engine.command(["EXISTS", ...keys])) !== 0;
}
