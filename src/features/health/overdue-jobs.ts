/**
 * Looks for jobs that have been ready for longer than `maxWait`. It cannot use the lanes' index of ages, because a
 * reader may not build that, and every claim would pay for keeping it.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import {
  activeCountsKey,
  laneDepthsKey,
  laneKey,
  laneLimitsKey,
  linesKey,
  pausedLanesKey,
  restKey,
  ringKey,
} from "../../transition/store/keys.ts";
import { bytesReply, listOf } from "../command/command-reply.ts";
import { readEach } from "../command/job-place.ts";
import { firstNames, namePages } from "../command/key-pages.ts";
import { limitedLanePages } from "../command/lane-names.ts";
import { type ReadyTime, readOldestReadyJob } from "../command/ready-time.ts";
import { readOldestLimitedJobs } from "../permits/limiter-lines.ts";
import { ageMsOf, type QueueCheck, readEntries } from "./queue-check.ts";

/** With `maxWait`, a check examines up to this many lanes, at one command each. */
const LANES_MAX = 20_000;

/** Of more lanes than this that only wait for their turn, a few of the next and of the deepest stand for all. */
const RING_MAX = 1000;
const RING_SAMPLE = 3;

/** The index of depths keeps its own state in this many members. */
const INDEX_STATE_MEMBERS = 5;

/** One command settles a lane with fewer jobs than this, if they were all added within `maxWait`. */
const HEAD_JOBS = 50;

/** No further lane is searched after this many commands. */
const COMMANDS_MAX = 5000;

/** Yields the oldest job outside lanes and that of each lane, if it is overdue. */
export async function* overdueJobs(check: QueueCheck): AsyncGenerator<Pick<ReadyTime, "id" | "readyAt">> {
  const { engine, keys, now, maxWaitMs } = check;
  const { base } = keys;
  const sets = [keys.pending, keys.schedule, ringKey(base), laneLimitsKey(base), restKey(base), linesKey(base)];
  if ((await engine.command(["EXISTS", ...sets, pausedLanesKey(base), activeCountsKey(base)])) === 0) return;
  let commands = 0;
  const counting: Pick<Engine, "command"> = {
    command(parts) {
      commands++;
      return engine.command(parts);
    },
  };
  for (const key of [keys.pending, ...(await readSuspectLanes(check))]) {
    const job = commands < COMMANDS_MAX ? await readOldestReadyJob(counting, keys, key) : undefined;
    if (job !== undefined && now - job.readyAt > maxWaitMs) yield job;
  }
  // A due job stays scheduled until a worker promotes it.
  const due = await readEntries(check, { key: keys.schedule, count: 1 }, ["(0", `(${now - maxWaitMs}`]);
  yield* due
    .filter(({ member }) => ageMsOf(check, member) > maxWaitMs)
    .map(({ member: id, score }) => ({ id, readyAt: score }));
  yield* (await readOldestLimitedJobs(engine, keys.queue)).filter(({ readyAt }) => now - readyAt > maxWaitMs);
}

/** Returns the keys of the lanes that may have an overdue job, those with the oldest IDs first. */
async function readSuspectLanes(check: QueueCheck): Promise<Bytes[]> {
  const lanes = await readEach(await readLanes(check), async (lane) => {
    const key = laneKey(check.keys.base, lane);
    const head = await readEntries(check, { key, count: HEAD_JOBS });
    const ageMs = Math.max(...head.map(({ member }) => ageMsOf(check, member)));
    return ageMs > check.maxWaitMs || head.length === HEAD_JOBS ? [{ key, ageMs }] : [];
  });
  return lanes
    .flat()
    .sort((a, b) => b.ageMs - a.ageMs)
    .map(({ key }) => key);
}

/** A lane that cannot start a job is off the ring, with a limit, cooldown or pause, and any of those may be stuck. */
async function readLanes(check: QueueCheck): Promise<Bytes[]> {
  const {
    engine,
    keys: { base },
  } = check;
  const read = async (...command: string[]) => listOf(await engine.command(command)).map((name) => bytesReply(name));
  const isLane = (name: Bytes) => name !== "" && !name.startsWith("{");
  let ring = await read("LRANGE", ringKey(base), "0", String(RING_MAX));
  const resting = await read("ZRANGE", restKey(base), "0", "+inf", "BYSCORE", "LIMIT", "0", String(LANES_MAX));
  // The ring's overflow has negative scores.
  const overflow = await read("ZRANGE", restKey(base), "-inf", "(0", "BYSCORE", "LIMIT", "0", String(RING_MAX + 1));
  ring.push(...overflow);
  if (ring.length > RING_MAX) {
    const deepest = await read("ZRANGE", laneDepthsKey(base), "0", String(RING_SAMPLE + INDEX_STATE_MEMBERS), "REV");
    ring = [ring, deepest].flatMap((names) => names.filter(isLane).slice(0, RING_SAMPLE));
  }
  const limited = await firstNames(limitedLanePages(engine, check.keys), LANES_MAX);
  const paused = await readPausedLanes(check);
  return [...new Set([...ring, ...limited, ...resting, ...paused])].filter(isLane).slice(0, LANES_MAX);
}

export function readPausedLanes({ engine, keys }: QueueCheck): Promise<Bytes[]> {
  return firstNames(namePages(engine, pausedLanesKey(keys.base), "set"), LANES_MAX);
}
