/** Reads the state that determines whether a job can run: its hash, lane, limits and children. Never writes. */

import type { Engine } from "../../core/engine/engine.ts";
import { isName } from "../../core/support/option-check.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import type { StateAnswer } from "../../protocol/registry.generated.ts";
import { NAME_DEFAULT } from "../../protocol/shared-values.ts";
import { haltsKey, restKey, ringKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf, numberReply } from "../command/command-reply.ts";
import type { JobPlace } from "../command/job-place.ts";
import { Lanes } from "../command/lane-commands.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { ExplainReply } from "../command/reply/read/explain.generated.ts";
import { readFirstChildren } from "../flow/read/child-pages.ts";
import { openChildren, placeOf } from "../flow/read/flow-children.ts";
import type { ParentName } from "../flow/read/flow-parents.ts";
import type { DeathReason } from "../job/death-cause.ts";
import { isEnding, readMarks } from "../job/job-marks.ts";
import { type LaneStatus, readLaneStatuses } from "../lane/lane-status.ts";
import { type LaneStop, readLaneStop } from "../lane/lane-stop.ts";
import type { StoredTexts } from "../payload/stored-texts.ts";
import { laneHolderSearch } from "./lane-holder.ts";
import type { RegistrySource } from "./worker-registry.ts";

/** Maximum names, children or parents listed in an explanation. */
export const LISTED_NAMES_MAX = 20;

/** The parsed reply of `EXPLAIN`. */
export interface ExplainState extends Pick<ExplainReply, "now" | "rank" | "isPaused" | "active"> {
  readonly state: StateAnswer;
  readonly score: number;
  /** Not in the reply. It is read separately for a dead job. */
  readonly deathReason?: DeathReason | undefined;
  readonly attempts: number;
  readonly name: string;
  readonly lane: string | undefined;
  readonly owner: string | undefined;
  readonly lastError: string | undefined;
  readonly isCancelled: boolean;
}

/** The state of the queue's limits. */
export interface LimitState {
  /** Maximum active jobs; 0 for no limit. */
  readonly concurrency: number;
  /** When the queue may start jobs again, in server ms; 0 if it is not throttled. */
  readonly rateLimitedUntil: number;
  /** The job's rate limit cost. */
  readonly cost: number;
}

/** The state of the job's lane. */
export interface LaneState {
  readonly counts: LaneStatus;
  /** Whether the queue has `fairness: "slots"`. */
  readonly sharesSlots: boolean;
  /** The number of lanes ahead of this one. */
  readonly turns: number;
  /** The time until which the job blocks its ordered lane without running, or 0. */
  readonly due: number;
  /** The job that holds an ordered lane without waiting for children. */
  readonly holder: string | undefined;
  /** What holds its next job in place. */
  readonly stop?: LaneStop | undefined;
}

/** The children that a parent is waiting for. */
interface WaitState {
  readonly open: number;
  readonly children: readonly ParentName[];
  /** The deadline in server ms, if any. */
  readonly until: number | undefined;
}

/** Conditions that may block a waiting job. */
export interface Holds {
  readonly wait: WaitState | undefined;
  readonly lane: LaneState | undefined;
  readonly limits: LimitState | undefined;
  /** For a ready job without a lane, the number of lanes that take turns with it. */
  readonly otherLanes: number;
  /** When an active job was claimed. */
  readonly startedAt: number | undefined;
  /** Whether a bulk action keeps this ready job from starting. */
  readonly isHalted?: boolean;
}

/** Reads a parent's open children. Skips other jobs. */
async function readWait(
  { engine, keys }: RegistrySource,
  id: string,
  info: ExplainState,
): Promise<WaitState | undefined> {
  if (info.state !== "awaiting_children") return undefined;
  const [open, { children }, until] = await Promise.all([
    openChildren(engine, keys.queue, id),
    readFirstChildren(engine, { id, queueName: keys.queue }, { open: LISTED_NAMES_MAX }),
    engine.command(["ZSCORE", keys.schedule, id]),
  ]);
  return {
    open,
    children: children.map(placeOf),
    until: until === null ? undefined : numberReply(until),
  };
}

/** Reads the queue and lane conditions that may block a waiting job. */
export async function readHolds(source: RegistrySource, id: string, info: ExplainState): Promise<Holds> {
  const isBesideLanes = info.state === "pending" && info.lane === undefined;
  const [lane, limits, wait, ring, started, isHalted] = await Promise.all([
    readLane(source, id, info),
    readLimits(source, id, info),
    readWait(source, id, info),
    isBesideLanes ? source.engine.command(["LLEN", ringKey(source.keys.base)]) : 0,
    info.state === "active" ? source.engine.command(["HGET", source.keys.row(id), "started_at"]) : null,
    info.state === "pending" && readIsHalted(source.engine, { id, queueName: source.keys.queue }, info.now),
  ]);
  return { lane, limits, wait, otherLanes: numberReply(ring), startedAt: Number(started) || undefined, isHalted };
}

/** Reads the queue's limits, only for a waiting job. */
async function readLimits(
  { engine, keys }: RegistrySource,
  id: string,
  { state }: ExplainState,
): Promise<LimitState | undefined> {
  if (state !== "pending") return undefined;
  const [ceiling, rest, stored] = await Promise.all([
    engine.command(["HGET", keys.meta, "concurrency"]),
    engine.command(["ZSCORE", restKey(keys.base), ""]),
    engine.command(["HGET", keys.row(id), "cost"]),
  ]);
  const concurrency = Number(ceiling ?? 0);
  const cost = Number(stored ?? 1);
  return {
    concurrency: Number.isSafeInteger(concurrency) ? concurrency : 0,
    rateLimitedUntil: rest === null ? 0 : numberReply(rest),
    cost: Number.isSafeInteger(cost) && cost > 0 ? cost : 1,
  };
}

/** Reads the state of a waiting job's lane, if it has one. */
async function readLane(
  { engine, keys }: RegistrySource,
  id: string,
  info: ExplainState,
): Promise<LaneState | undefined> {
  const { lane, state } = info;
  // Another client may have written an invalid lane name. No lane blocks the job in that case.
  if (lane === undefined || state !== "pending" || !isName(lane)) return undefined;
  const lanes = new Lanes(engine);
  const [[counts], turns, due, fairness] = await Promise.all([
    readLaneStatuses(engine, keys.queue, [lane]),
    lanes.ringPosition(keys.queue, lane),
    engine.command(["HGET", keys.row(id), "due"]),
    engine.command(["HGET", keys.meta, "fairness"]),
  ]);
  if (counts === undefined) return undefined;
  const holder = counts.heldBy === "order" ? await laneHolderSearch(engine, keys)(counts) : undefined;
  return {
    counts,
    holder: holder === id ? undefined : holder,
    stop: await readLaneStop(engine, keys, counts, info.now),
    sharesSlots: fairness === "slots",
    turns: turns ?? 0,
    due: due === null ? 0 : numberReply(due),
  };
}

/** Parses the reply of `EXPLAIN`. */
export function infoOf(reply: ExplainReply, texts: StoredTexts): ExplainState {
  return {
    now: reply.now,
    state: reply.state as StateAnswer,
    score: numberOrZero(reply.score),
    rank: reply.rank,
    isPaused: reply.isPaused,
    active: reply.active,
    attempts: numberOrZero(reply.attempts),
    name: optionalText(reply.name) ?? NAME_DEFAULT,
    lane: optionalText(reply.lane),
    owner: optionalText(reply.owner),
    lastError: optionalText(texts.openBytes(reply.lastError)),
    isCancelled: reply.cancel !== "",
  };
}

function numberOrZero(field: Bytes): number {
  return field === "" ? 0 : numberReply(field);
}

/** Decodes a field. The script returns a missing field as empty, which maps to `undefined`. */
function optionalText(field: Bytes): string | undefined {
  return field === "" ? undefined : textOf(field);
}

/** Whether a halt covers a job at the server time `now`. */
async function readIsHalted(engine: Engine, job: JobPlace, now: number): Promise<boolean> {
  const key = haltsKey(new QueueKeys(job.queueName).base);
  const halts = listOf(await engine.command(["ZRANGEBYSCORE", key, String(now + 1), "+inf"]));
  if (halts.length === 0) return false;
  const marks = await readMarks(engine, job, "group", "tags");
  if (isEnding(marks)) return false;
  const tags = marks.tags?.split("\0") ?? [];
  return halts.some((halt) => {
    const [, lane, tag = ""] = bytesReply(halt).split("\0");
    return (lane === "" || lane === marks.group) && (tag === "" || tags.includes(tag));
  });
}
