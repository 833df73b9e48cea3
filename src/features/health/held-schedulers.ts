/**
 * Finds schedulers that keep skipping runs for a job that may never finish.
 *
 * Schedulers are sorted by their next run, so a sample of them would change with every tick, and the problem would come
 * and go. All of them are read instead, unless the queue has fewer waiting jobs, which then name their schedulers.
 */

import { spanText } from "../../core/support/duration-text.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { quote } from "../../protocol/quote.ts";
import { ENDED_AT } from "../../protocol/shared-values.ts";
import { cronKey, schedulerKey } from "../../transition/store/keys.ts";
import { numberReply, readHashFields } from "../command/command-reply.ts";
import { readEach, readFields } from "../command/job-place.ts";
import { readOverrides } from "../job/stored-options.ts";
import { readCandidate } from "../search/job-summary.ts";
import { withWait } from "../search/scheduled-waits.ts";
import { ageMsOf, commandText, type Finding, HOUR_MS, type QueueCheck, readEntries } from "./queue-check.ts";

const HELD_MS = 2 * HOUR_MS;
/** A check examines up to this many schedulers, or the scheduled jobs and waiting parents if those are fewer. */
const CHECKED_MAX = 20_000;

/** The jobs of this many skipping schedulers are examined, oldest first. */
const JOBS_MAX = 100;

/** A job that runs, sleeps or waits for its turn is only slow. So is one that keeps snoozing, up to `maxWait`. */
export async function findHeldSchedulers(check: QueueCheck): Promise<Finding[]> {
  const { engine, keys, now } = check;
  if (check.isPaused) return [];
  const set = cronKey(keys.base);
  const skipping = await readEach(await readSchedulerIds(check), async (scheduler) => {
    const fields = ["last", "last_slot", "skip_slot", "skip_why"];
    const [id, firedAt, skippedAt, why] = await readHashFields(engine, schedulerKey(set, scheduler), fields);
    const isHeld = (why === "overlap" || why === "dedup") && Number(skippedAt ?? 0) - Number(firedAt ?? 0) >= HELD_MS;
    return isHeld ? [{ scheduler, id: String(id), firedAt: Number(firedAt ?? 0) }] : [];
  });
  const oldest = skipping.flat().sort((a, b) => a.firedAt - b.firedAt || (a.id < b.id ? -1 : 1));
  for (const { scheduler, id, firedAt } of oldest.slice(0, JOBS_MAX)) {
    const job = (await readCandidate(engine, keys, id))?.job;
    if (job === undefined || check.isExplained(job)) continue;
    const kind = job.state === "awaiting_children" ? "job" : (await withWait(engine, keys, job)).waitKind;
    const awaited = kind === "message" || kind === "job" ? kind : job.isRetrying && "retry";
    const keepsSnoozing = kind === "delay" && !job.isSuspended && job.attempts > 1 && now - firedAt > check.maxWaitMs;
    const wait = awaited ? `waits for a ${awaited}` : keepsSnoozing && "snoozes";
    if (!wait || Number(await engine.command(["ZSCORE", set, scheduler])) >= ENDED_AT) continue;
    const cause = `The scheduler ${quote(textOf(scheduler))} skips runs, because its job ${id} of ${spanText(now - firedAt)} ago still ${wait}.`;
    const action = `See ${commandText(check, "explain", id)}. If that wait will not end, run ${commandText(check, "cancel", id)}.`;
    return [{ message: `${cause} ${action}`, jobId: id, explains: (other) => other.id === id }];
  }
  return [];
}

async function readSchedulerIds(check: QueueCheck): Promise<Bytes[]> {
  const { engine, keys } = check;
  const set = cronKey(keys.base);
  const count = Math.min(CHECKED_MAX, numberReply(await engine.command(["ZCARD", set])));
  if (count === 0) return [];
  const waiting = (await readEach([keys.schedule, keys.awaiting], (key) => readEntries(check, { key, count }))).flat();
  if (waiting.length >= count) return (await readEntries(check, { key: set, count })).map(({ member }) => member);
  const old = waiting.filter(({ member }) => ageMsOf(check, member) >= HELD_MS);
  const options = await readEach(old, ({ member: id }) => readFields(engine, { id, queueName: keys.queue }, "opts"));
  return [...new Set(options.flatMap(([opts = ""]) => readOverrides(textOf(opts)).occurrence?.schedulerId ?? []))].map(
    bytesOf,
  );
}
