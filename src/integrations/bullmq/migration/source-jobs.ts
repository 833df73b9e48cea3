/** Reads and validates the jobs that BullMQ 5 and 6 store in Redis. */

import type { JobsOptions } from "bullmq";
import { PRIORITY_MAX } from "../../../core/support/defaults.ts";
import { type Bytes, textOf } from "../../../protocol/bytes.ts";
import { aliasOf } from "../names.ts";
import { whole } from "../queue-store.ts";
import { colonKeyedRuns } from "./colon-keys.ts";
import { type OnProblem, orSkip, Unreadable } from "./problems.ts";
import type { Entry, SourceQueue } from "./source-queue.ts";

/** BullMQ's keys in the order of copying, each with its target for the `add` step and its EchoMQ sorted set. */
export const STATES = [
  { key: "active", name: "waiting", target: "back", set: "pending" },
  { key: "paused", name: "waiting", target: "back", set: "pending" },
  { key: "wait", name: "waiting", target: "back", set: "pending" },
  { key: "prioritized", name: "prioritized", target: "back", set: "pending" },
  { key: "delayed", name: "delayed", target: "scheduled", set: "schedule" },
  { key: "waiting-children", name: "waiting-children", target: "awaiting_children", set: "awaiting" },
  { key: "failed", name: "failed", target: "dead", set: "dead" },
  { key: "completed", name: "completed", target: "completed", set: "completed" },
] as const;

export type State = (typeof STATES)[number];

/** A parent's keys by outcome. BullMQ and EchoMQ use `failed` and `unsuccessful` the other way round. */
export const CHILD_SETS = [
  { key: "dependencies", size: "SCARD", scan: "SSCAN", side: undefined, blocks: true },
  { key: "processed", size: "HLEN", scan: "HSCAN", side: "processed", blocks: false },
  { key: "failed", size: "HLEN", scan: "HSCAN", side: "unsuccessful", blocks: false },
  { key: "unsuccessful", size: "ZCARD", scan: "ZSCAN", side: "failed", blocks: true },
] as const;

export interface SourceJob {
  readonly key: Bytes;
  readonly ref: Bytes;
  /** The due time, or the time at which the job entered its state. */
  readonly at: number;
  /** The fields as the backend must return them after the migration. */
  readonly json: ReturnType<typeof decode>;
  readonly logCount: number;
  readonly childCount: number;
}

/** The options that BullMQ stores under a short name. */
const OPTION_NAMES = new Map([
  ["de", "deduplication"],
  ["fpof", "failParentOnFailure"],
  ["cpof", "continueParentOnFailure"],
  ["idof", "ignoreDependencyOnFailure"],
  ["rdof", "removeDependencyOnFailure"],
  ["kl", "keepLogs"],
]);

const SHORT_NAMES = new Map([...OPTION_NAMES].map(([short, name]) => [name, short]));

/** The low 12 bits of a delayed job's score order the jobs of one millisecond. */
export const DELAY_SCALE = 4096;

type Hash = Readonly<Record<string, string>>;

export function jsonField(hash: Hash, field: string): unknown {
  try {
    return hash[field] ? JSON.parse(hash[field]) : undefined;
  } catch {
    throw new Unreadable(`its ${field} field is not valid JSON`);
  }
}

function numberField(hash: Hash, field: string): number {
  const value = Number(hash[field] ?? 0);
  if (Number.isNaN(value)) throw new Unreadable(`its ${field} field is not a number`);
  return Number(whole(value));
}

/** Expands the short option names that BullMQ stores. */
export function optionsOf(hash: Hash): JobsOptions {
  const stored = jsonField(hash, "opts") ?? {};
  if (typeof stored !== "object") throw new Unreadable("its opts field is not an object");
  const { tm: metadata, omc: omitContext, ...rest } = stored as Record<string, unknown>;
  const entries = Object.entries(rest).map(([name, value]) => [OPTION_NAMES.get(name) ?? name, value] as const);
  if (metadata !== undefined || omitContext !== undefined) entries.push(["telemetry", { metadata, omitContext }]);
  return Object.fromEntries(entries);
}

/** Shortens the option names, as BullMQ stores them. */
export function storedOptionsOf({ telemetry, ...rest }: JobsOptions): string {
  const entries = Object.entries(rest).map(([name, value]) => [SHORT_NAMES.get(name) ?? name, value] as const);
  return JSON.stringify({ ...Object.fromEntries(entries), tm: telemetry?.metadata, omc: telemetry?.omitContext });
}

function parentOf(hash: Hash): { id: string; queueKey: string } | undefined {
  const parent = jsonField(hash, "parent") as { id: string; queueKey: string } | null | undefined;
  if (parent === undefined || (typeof parent?.queueKey === "string" && parent.id)) return parent;
  throw new Unreadable("its parent field has no ID or queue");
}

function decode(id: string, hash: Hash, state: State) {
  if (hash["data"] === undefined && hash["name"] === undefined)
    throw new Unreadable("its hash is missing or incomplete");
  jsonField(hash, "data");
  // BullMQ runs everything in its wait list first, even a requeued job that has a priority.
  const priority = state.name === "waiting" ? 0 : numberField(hash, "priority");
  if (priority > PRIORITY_MAX) throw new Unreadable(`its priority ${priority} is above ${PRIORITY_MAX}`);
  const attemptsMade = numberField(hash, "attemptsMade") || numberField(hash, "atm");
  const stalledCounter = numberField(hash, "stc");
  return {
    id,
    name: hash["name"] ?? "",
    data: hash["data"] || "{}",
    opts: optionsOf(hash),
    timestamp: numberField(hash, "timestamp"),
    delay: numberField(hash, "delay"),
    priority,
    progress: jsonField(hash, "progress") ?? 0,
    attemptsMade,
    stalledCounter,
    attemptsStarted: Math.max(numberField(hash, "ats"), attemptsMade + stalledCounter),
    processedOn: numberField(hash, "processedOn") || undefined,
    processedBy: hash["pb"] || undefined,
    failedReason: hash["failedReason"] || undefined,
    deferredFailure: hash["defa"] || undefined,
    stacktrace: hash["stacktrace"] || undefined,
    returnvalue: hash["returnvalue"] || undefined,
    parent: parentOf(hash),
    ...(hash["rjk"] ? { repeatJobKey: hash["rjk"] } : {}),
  };
}

/** Reads the job `key` as if its ID were `id`. The ID is part of the options, where `cron` is the old `pattern`. */
export async function jobHash(source: SourceQueue, key: Bytes, id: Bytes): Promise<Hash> {
  const hash = await source.hash(key);
  if (id === key) return hash;
  const opts = optionsOf(hash) as { repeat?: { cron?: string } };
  const { cron, ...repeat } = opts.repeat ?? {};
  return { ...hash, opts: JSON.stringify({ ...opts, jobId: textOf(id), repeat: { pattern: cron, ...repeat } }) };
}

async function readJob(source: SourceQueue, [key, score]: Entry, state: State): Promise<SourceJob> {
  const id = (await colonKeyedRuns(source)).newIds.get(key) ?? key;
  const [hash, hasMore] = await Promise.all([
    jobHash(source, key, id),
    source.hasAny(`${key}:logs`, ...CHILD_SETS.map((set) => `${key}:${set.key}`)),
  ]);
  const json = decode(textOf(id), hash, state);
  const [logCount = 0, ...sizes] = hasMore
    ? await Promise.all([
        source.read("LLEN", `${key}:logs`),
        ...CHILD_SETS.map((set) => source.read(set.size, `${key}:${set.key}`)),
      ])
    : [];
  const time = state.set === "pending" ? json.timestamp : Number(score) / (state.name === "delayed" ? DELAY_SCALE : 1);
  return {
    key,
    ref: aliasOf(json.id),
    at: Number(whole(time)),
    json,
    logCount,
    childCount: sizes.reduce((sum, size) => sum + size, 0),
  };
}

/** Yields the readable jobs of every state in queue order. */
export async function* jobPages(source: SourceQueue, onProblem?: OnProblem): AsyncGenerator<[State, SourceJob[]]> {
  for (const state of STATES) {
    for await (const page of state.name === "waiting" ? source.list(state.key) : source.sorted(state.key)) {
      const reads = page.map((entry) =>
        orSkip(readJob(source, entry, state), { queue: source.name, kind: "job", id: textOf(entry[0]) }, onProblem),
      );
      const jobs = (await Promise.all(reads)).filter((job) => job !== undefined);
      if (jobs.length > 0) yield [state, jobs];
    }
  }
}

export async function countJobs(source: SourceQueue): Promise<number> {
  const sizes = await Promise.all(
    STATES.map(({ key, name }) => source.read(name === "waiting" ? "LLEN" : "ZCARD", key)),
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}
