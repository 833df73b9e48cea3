/**
 * Every way in which the current transitions are meant to differ from those of the latest release. Keep each entry as
 * narrow as the change, and empty the list at each release.
 *
 * After such a call, the comparison copies the release's data to the current side and goes on.
 */

import type { Reply } from "../../../../src/core/engine/engine.ts";
import type { Operation } from "../../../../src/storage/valkey/call/pending-call.ts";

type Entries = Readonly<Record<string, Reply>>;

/** A key that differs after a call, with its fields or members. A missing key has none. */
export interface KeyDifference {
  /** The part after `emq:{queue}:`. */
  readonly name: string;
  readonly before: Entries;
  readonly released: Entries;
  readonly current: Entries;
  /** The fields or members that differ. */
  readonly changed: readonly string[];
}

export interface Difference extends Operation {
  /** Which of `reply`, `messages` and `atMaxmemory` differ. */
  readonly outcomes: readonly string[];
  /** Whether the messages differ at most in their order. */
  readonly hasSameMessages: boolean;
  /** The current transition's. */
  readonly reply: unknown;
  readonly releasedReply: unknown;
  /** The release's data before the call, by key. */
  readonly lastSeen: ReadonlyMap<string, Entries>;
  readonly stored: readonly KeyDifference[];
}

/** Whether a key of a job's output differs only in that it expires later, or never. */
function outlastsRelease({ name, changed, released, current }: KeyDifference): boolean {
  const [was, is] = [Number(released["(expiry)"]), Number(current["(expiry)"])];
  return /^job:\w+:(?:output|watch)$/.test(name) && changed.join() === "(expiry)" && (is < 0 || is > was);
}

/** Whether the release has deleted a finished job that was kept by `false` or an age, and the current side has not. */
function sparesKeptJob({ stored, lastSeen }: Difference): boolean {
  const expiring = [...lastSeen].find(([key]) => key.endsWith("expiry"))?.[1] ?? {};
  const hasStoredRetention = [...lastSeen].some(([key, meta]) => key.endsWith("meta") && "keep_ms" in meta);
  return stored.some(({ name, released, current: { finished_at, kept = "", opts = "" } }) => {
    if (finished_at === undefined || "state" in released) return false;
    const isAsked = /^[ka1]/.test(String(kept)) || /"removeOn\w+":(?:false|[^}]*"age")/.test(String(opts));
    return isAsked || hasStoredRetention || name.slice("job:".length) in expiring;
  });
}

/** Whether only the release has given an age to dead jobs that have not finished their clean-up. */
function agesFailedCleanUp({ outcomes, stored, lastSeen }: Difference): boolean {
  const owesUndos = (id: string) =>
    [...lastSeen].some(([key, job]) => key.endsWith(`job:${id}`) && (job["clean_up"] ?? "done") !== "done");
  const isAge = ({ name, changed, current }: KeyDifference) =>
    name === "expiry" && changed.every((id) => owesUndos(id) && !(id in current));
  return outcomes.length === 0 && stored.every(isAge);
}

/** Whether spared jobs have put a count behind, so that it deletes later jobs in their place. */
function trimsBehindSpared({ outcomes, stored }: Difference): boolean {
  return outcomes.length === 0 && stored.some(({ name }) => /^gindex:counted(?:_dead)?$/.test(name));
}

/** The keys with a rate's usage. */
const USAGE_KEY = /(?:^|:)(?:rate|g:.*:usage|permits:usage)$/s;

/** Whether a call has written a window's log, or converted a usage for a changed rate. */
function writesRollingUsage({ command, stored }: Difference): boolean {
  return stored.some(({ name, changed, current, before }) => {
    const hasLog = changed.some((field) => /^[pw]/.test(field) && String(current[field]).includes(","));
    const isConverted = command === "LIMITS" || command === "GRATE" || ("c" in before && before["c"] !== current["c"]);
    return USAGE_KEY.test(name) && (hasLog || isConverted);
  });
}

/** Whether a call that reports or refunds a rate has found a usage, whose starts now count for longer. */
function readsRollingUsage({ command, lastSeen }: Difference): boolean {
  const isReader = ["LANESTATUS", "PADJUST", "PSTATUS", "SCHARGE"].includes(command);
  return (
    isReader &&
    [...lastSeen].some(
      ([key, fields]) => USAGE_KEY.test(key) && Object.keys(fields).some((field) => field.startsWith("a")),
    )
  );
}

/** Whether a limiter's caller is told to wait for a `sliding` rate, whose earlier starts faded in the release. */
function waitsForSliding({ args, command, outcomes }: Difference): boolean {
  return ["POFFER", "PTAKE"].includes(command) && args.includes("sliding") && outcomes.includes("reply");
}

/** Whether new data has met a job that had started, so that the release has reused its ID. */
function replacesStartedJob({ args, command, stored, lastSeen }: Difference): boolean {
  const modeOf = (key: string, fields: Entries) => (/:(?:repeat|cron):/.test(key) ? Object.values(fields) : []);
  const isNamedByDeduplication = (job: string) =>
    stored.some(({ name, released }) => name.startsWith("de:") && released["0"] === job.slice("job:".length));
  const values = command.startsWith("FIRE") ? [...lastSeen].flatMap(([key, fields]) => modeOf(key, fields)) : args;
  return (
    ["replace", "debounce", "latest", "follow"].some((mode) => values.includes(mode)) &&
    stored.some(
      ({ name, before, released }) =>
        /^job:\w+$/.test(name) &&
        (before["dedup"] !== undefined || isNamedByDeduplication(name)) &&
        before["attempts"] !== "0" &&
        released["deferred"] === before["attempts"],
    )
  );
}

/** Whether a dead job has begun to hold its lane. */
function beginsHold({ stored }: Difference): boolean {
  return stored.some(({ changed, current }) => changed.includes("holds_lane") && "holds_lane" in current);
}

/** Whether a job that was dead has another place in its lane. */
function retriesAtFront({ stored, lastSeen }: Difference): boolean {
  const wasDead = (id: string) =>
    [...lastSeen].some(([key, job]) => key.endsWith(`job:${id}`) && job["state"] === "dead");
  return stored.some(
    ({ name, changed, current }) =>
      /^g:.+:pending$/.test(name) && changed.some((id) => wasDead(id) && Number(current[id]) % 1 !== 0),
  );
}

/** A call may differ in any way if one of these accepts it. */
export const CHANGED_RULES: Readonly<Record<string, (difference: Difference) => boolean>> = {
  // One entry per changed rule, named by a sentence that states it.
  "A window is rolling, and a rate's usage carries over": (call) => writesRollingUsage(call) || readsRollingUsage(call),
  "A `sliding` rate is a rolling window too": waitsForSliding,
  "New data for a job that has started gets a new ID": replacesStartedJob,
  "A job that runs out of attempts or crashes holds its ordered lane": beginsHold,
  "A retried job goes first in its ordered lane": retriesAtFront,
  "A lane's own limit is set aside while it has exclusive jobs": ({ stored }) =>
    stored.some(({ name, changed }) => name.endsWith(":exclusive") && changed.includes("limit")),
  "The output of an unfinished job does not expire after a year": ({ outcomes, stored }) =>
    outcomes.length === 0 && stored.every(outlastsRelease),
  "A full backlog does not skip the occurrence of a scheduler whose jobs have finished": (difference) =>
    difference.command === "FIRE" &&
    difference.releasedReply === 2 &&
    difference.reply !== 2 &&
    difference.stored.some(({ released }) => released["skip_why"] === "backlog"),
  "A job that is kept by `false` or an age outlasts a count, and an age that has since been raised": sparesKeptJob,
  "No age deletes a failed clean-up": agesFailedCleanUp,
  "A count reaches the jobs behind those that it spares": trimsBehindSpared,
};

/** Keys, or their fields, that only the current transitions write. Everything else about the call must be equal. */
export const NEW_DATA: readonly { readonly key: RegExp; readonly field: RegExp }[] = [
  // One entry per kind of data, below a comment that names it.
  // Which job has the newest data of a deduplication ID, and the end of a provider's wait.
  { key: /^job:\w+$/, field: /^(?:newer|ahead|pointer|not_before)$/ },
  { key: /^de:%nw:/, field: /^0$/ },
  // A lane's exclusive jobs.
  { key: /^g:.+:exclusive$/, field: /^JOB/ },
  // The cause of a clean-up that the server begins.
  { key: /^job:\w+:steps$/, field: /^w:dying$/ },
  // The retention under which a job has ended, and how far trims have read.
  { key: /^job:\w+$/, field: /^kept$/ },
  { key: /^metrics:(?:completed|failed)$/, field: /^spared/ },
];
