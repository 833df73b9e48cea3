/** Replays a queue's unfinished workflows and checks its stored data against new code, before that is deployed. */

import { type AbortOptions, signalOf, unlessAborted } from "../../core/support/abort.ts";
import { PAYLOAD_BYTES_MAX } from "../../core/support/defaults.ts";
import type { DurationInput } from "../../core/support/duration.ts";
import { assertKnownOptions } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { NAME_DEFAULT } from "../../protocol/shared-values.ts";
import { jobIdPages } from "../command/job-id-pages.ts";
import { isUnfinished } from "../command/job-place.ts";
import type { Mismatch } from "../job/blocked-state.ts";
import { definitionFor, withDefinition } from "../job/definition.ts";
import { readMarks } from "../job/job-marks.ts";
import type { QueueCore } from "../queue/queue.ts";
import { CONTEXT, type QueueContext } from "../queue/queue-context.ts";
import type { PayloadMap } from "../queue/queue-options.ts";
import { IdSet } from "../search/id-set.ts";
import type { RunSlot } from "../steps/hosting.ts";
import { HandlerTable } from "../worker/handler/handler-table.ts";
import type { Handler, Handlers } from "../worker/handler/handler-types.ts";
import { type WorkerOptions, workerSettings } from "../worker/worker-options.ts";
import { DataCheck, type DataReport } from "./data-check.ts";
import { ParallelReplays } from "./parallel-replays.ts";
import { readNextClaim, replayJob } from "./replay-job.ts";

/** How many mismatches a report lists, and how many jobs are replayed at once. */
const LISTED_MAX = 1000;
const JOBS_AT_ONCE = 50;

const TIMEOUT_MS_DEFAULT = 30_000;

const OPTIONS_TABLE = {
  owner: "checkReplay",
  known: ["schemas", "workflows", "queues", "timeout", "signal"],
  foreign: { connection: "a Queue has its own" },
};

/** The code to check. */
export type CheckedHandler<Payloads> =
  Handler<Payloads, unknown> | Handlers<Payloads, unknown> | { readonly "~defined": true };

/** The options of a check. The codec and the definition are the queue's. */
export interface ReplayOptions extends Pick<WorkerOptions, "schemas" | "workflows" | "queues">, AbortOptions {
  /** How long a replay may take from one step to the next. Default: 30 seconds. */
  readonly timeout?: DurationInput | undefined;
}

/** A job that the handler does not match. `version` is the one on which it started. */
export interface ReplayMismatch extends Mismatch {
  readonly id: string;
  readonly name: string;
  readonly version: number;
}

/** The result of `checkReplay`. */
export interface ReplayReport {
  /** How many workflows were replayed. */
  readonly checked: number;
  /** How many of them do not match, and the first 1,000 of those. */
  readonly blockedCount: number;
  readonly blocked: readonly ReplayMismatch[];
  /** How many of them started on each version, by job name. */
  readonly versions: readonly { readonly name: string; readonly version: number; readonly count: number }[];
  /** The names of workflows that were not replayed, because there is no handler for them. */
  readonly unhandledNames: readonly string[];
  /** What the new names and schemas make of the stored data. It needs a definition, `schemas` or `workflows`. */
  readonly data?: DataReport;
}

/** Implements `checkReplay` for an open queue. Throws `invalid_handler`, `invalid_option` and `unknown_option`. */
export async function replayWorkflows<Payloads extends PayloadMap<Payloads>>(
  queue: QueueCore<Payloads>,
  handler: CheckedHandler<Payloads>,
  options: ReplayOptions = {},
  onProgress?: (jobsRead: number) => void,
): Promise<ReplayReport> {
  const context = queue?.[CONTEXT]?.requireOpen();
  if (context === undefined)
    throw new EchoMQError("invalid_option", "checkReplay takes a Queue or a definition, and a handler");
  assertKnownOptions(options, OPTIONS_TABLE);
  const { engine, codecOption: codec } = context;
  const ofHandlers = definitionFor(context.queue, handler);
  const definition = context.definition ?? ofHandlers;
  const { timeout = TIMEOUT_MS_DEFAULT, signal: _, ...workerOptions } = options;
  const signal = signalOf(options);
  const settings = workerSettings(
    {
      ...withDefinition(definition, "worker", workerOptions),
      timeout,
      ...(codec !== undefined && { codec }),
      sizeLimit: PAYLOAD_BYTES_MAX,
    },
    engine,
  );
  const handlers = new HandlerTable(definition?.handlersOf(handler) ?? handler);
  const source = { engine, queue: context.queue, settings, handlers };
  const blocked: ReplayMismatch[] = [];
  const counts = new Map<string, ReplayReport["versions"][number]>();
  const unhandledNames = new Set<string>();
  const replays = new ParallelReplays();
  const data = (settings.schemas ?? settings.workflows) && new DataCheck(source);
  let [jobsRead, checked, blockedCount] = [0, 0, 0];
  const check = async (id: string, slot: RunSlot): Promise<void> => {
    const { state, hasSteps } = await readMarks(engine, { id, queueName: source.queue });
    onProgress?.(++jobsRead);
    if (!isUnfinished(state)) return;
    await data?.checkJob(id);
    const job = hasSteps ? await readNextClaim(source, id) : undefined;
    if (job === undefined) return;
    const name = job.name || NAME_DEFAULT;
    if (!source.handlers.has(name)) return void unhandledNames.add(name);
    const { version, mismatch } = await replayJob(source, job, slot);
    const key = `${version} ${name}`;
    checked += 1;
    counts.set(key, { name, version, count: (counts.get(key)?.count ?? 0) + 1 });
    if (mismatch !== undefined && ++blockedCount <= LISTED_MAX) blocked.push({ id, name, version, ...mismatch });
  };
  for await (const ids of jobIds(context))
    await unlessAborted(Promise.all(ids.map((id) => replays.start((slot) => check(id, slot)))), signal);
  await unlessAborted(replays.finish(), signal);
  await data?.checkSchedulers();
  const versions = [...counts.values()].sort((a, b) => a.name.localeCompare(b.name) || a.version - b.version);
  return {
    checked,
    blockedCount,
    blocked,
    versions,
    unhandledNames: [...unhandledNames].sort(),
    ...(data && { data: data.report() }),
  };
}

/** Yields each unfinished job once. */
async function* jobIds({ engine, keys }: QueueContext): AsyncGenerator<string[]> {
  const seen = new IdSet();
  for await (const page of jobIdPages(engine, keys)) {
    const ids = page.filter((id) => seen.add(id));
    while (ids.length > 0) yield ids.splice(0, JOBS_AT_ONCE);
  }
}
