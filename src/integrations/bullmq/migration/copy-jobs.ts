/** Writes jobs and their logs. A job whose BullMQ ID exists already is left alone, so a rerun adds no duplicates. */

import { type Bytes, bytesOf } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import { addStep } from "../job-record.ts";
import type { QueueStore, Steps } from "../queue-store.ts";
import { listCopies } from "./partial-copy.ts";
import type { SourceJob, State } from "./source-jobs.ts";
import { PAGE, type SourceQueue } from "./source-queue.ts";

/** A BullMQ queue and the EchoMQ queue that receives it. */
export interface QueuePair {
  readonly source: SourceQueue;
  readonly store: QueueStore;
}

/** The position of the priority in an `add` step. The time and the delay follow it. */
const PRIORITY_AT = 6;

function stepsOf({ json, at }: SourceJob, id: string, state: State): Steps {
  const add = addStep(id, json.id, json, state.target);
  // The current priority and due time can differ from the options.
  add.splice(PRIORITY_AT, 3, String(json.priority), String(at), "0");
  const fields = {
    delay: json.delay,
    progress: json.progress === 0 ? undefined : JSON.stringify(json.progress),
    result: json.returnvalue,
    last_error: json.failedReason,
    stacktrace: json.stacktrace,
    doomed: json.deferredFailure,
    started_at: json.processedOn,
    worker: json.processedBy,
  };
  const { attemptsStarted: attempts, stalledCounter: stalled } = json;
  const counts = { attempts, stalled, deferred: attempts - stalled - json.attemptsMade };
  const steps = (step: string, values: Record<string, string | number | undefined>) =>
    Object.entries(values).flatMap(([field, value]) => (value ? [step, field, bytesOf(String(value))] : []));
  return ["job", "", ...add, ...steps("set", fields), ...steps("count", counts)];
}

export async function copyJobs(pair: QueuePair, state: State, jobs: readonly SourceJob[]): Promise<void> {
  const ids = await pair.store.session.generateIds(jobs.length);
  await listCopies(pair.store, ids);
  const outcomes = await pair.store.put(jobs.map((job, at) => stepsOf(job, ids[at] ?? "", state)));
  const logs = jobs.map(async ({ key, json, logCount }, at) => {
    const [verdict, , id] = outcomes[at] ?? [];
    if (verdict === "collision") {
      throw new EchoMQError("id_collision", `The ID generated for job ${quote(json.id)} is taken. Rerun the command.`);
    }
    if (logCount > 0) await copyList(pair, { from: `${key}:logs`, to: `job:${id}:logs` });
  });
  await Promise.all(logs);
}

/** Appends the items that the target list does not have yet. */
export async function copyList({ source, store }: QueuePair, { from, to }: { from: Bytes; to: Bytes }): Promise<void> {
  for (let at = await store.command<number>("LLEN", to); ; at += PAGE) {
    const items = await source.read<Bytes[]>("LRANGE", from, at, at + PAGE - 1);
    if (items.length > 0) await store.command("RPUSH", to, ...items);
    if (items.length < PAGE) return;
  }
}
