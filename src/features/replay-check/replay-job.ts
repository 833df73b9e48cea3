/** Replays one stored workflow with the real step engine, on hosts that write nothing. */

import { runInCleanContext } from "../../core/engine/context-ports.ts";
import type { Timer } from "../../core/engine/ports.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { NAME_DEFAULT } from "../../protocol/shared-values.ts";
import { isUnfinished, readFields } from "../command/job-place.ts";
import { TurnJob } from "../command/turn-call.ts";
import type { Mismatch } from "../job/blocked-state.ts";
import { readOverrides } from "../job/stored-options.ts";
import { validated } from "../payload/schema.ts";
import { unlessFailure } from "../retry/returned-failure.ts";
import { applyOperatorChanges } from "../steps/editing.ts";
import { errorMismatch, lowestVersionOf, type RunSlot, STARTED_AS_WORKFLOW, StepRun } from "../steps/hosting.ts";
import {
  counterOf,
  FIELD,
  isUnreadableJournal,
  readJournal,
  StepCommands,
  type StoredJournal,
} from "../steps/reading.ts";
import { Attempt } from "../worker/attempt/attempt.ts";
import { startUntracked } from "../worker/attempt/leased-attempts.ts";
import { WorkerJob } from "../worker/attempt/worker-job.ts";
import { JobContext } from "../worker/handler/context.ts";
import { type ReplaySource, readOnlyContextParts, readOnlyJobAccess, readOnlyStepHost } from "./read-only-hosts.ts";

/** One job's replay. */
interface Replay {
  readonly claimed: TurnJob;
  readonly stored: StoredJournal;
  readonly slot: RunSlot;
  /** Restarts the check's timeout, which limits each pause between two steps. */
  readonly onProgress: () => void;
}

/** Returns a job as its next claim would, or `undefined` if it has finished. */
export async function readNextClaim({ engine, queue }: ReplaySource, id: string): Promise<TurnJob | undefined> {
  const job = { id, queueName: queue };
  const [state, token, payload, name = "", opts = "", lane = "", stalled = "", deferred = ""] = await readFields(
    engine,
    job,
    "state",
    "attempts",
    "payload",
    "name",
    "opts",
    "group",
    "stalled",
    "deferred",
  );
  return payload === undefined || !isUnfinished(state)
    ? undefined
    : new TurnJob({ id, token: Number(token) + 1, payload, name, opts, lane, stalled, deferred });
}

/** Returns the version on which a job started, and how the handler differs from its steps, if it does. */
export async function replayJob(
  source: ReplaySource,
  claimed: TurnJob,
  slot: RunSlot,
): Promise<{ version: number; mismatch?: Mismatch | undefined }> {
  const { engine, queue: queueName, settings } = source;
  let stored: StoredJournal | "gone";
  try {
    stored = await readJournal(new StepCommands(engine, { id: claimed.id, queueName }));
  } catch (error) {
    if (isUnreadableJournal(error)) return { version: 0, mismatch: errorMismatch(error) };
    throw error;
  }
  if (stored === "gone") return { version: 0 };
  applyOperatorChanges(stored.journal);
  const version = counterOf(stored.journal, FIELD.startedOn);
  // A plain handler has its effects outside steps, so it must not run here. A worker blocks such a job.
  const isPlain = settings.workflows !== undefined && settings.workflows(claimed.name) === undefined;
  if (isPlain && stored.journal.fields.has(FIELD.workflow))
    return { version, mismatch: lowestVersionOf(stored.journal) > 0 ? STARTED_AS_WORKFLOW : undefined };
  const { clock } = engine.ports;
  let timer: Timer | undefined;
  let hasEnded = false;
  const mismatch = await new Promise<Mismatch | undefined>((resolve, reject) => {
    const { timeoutMs } = settings;
    const timeOut = () =>
      reject(new EchoMQError("job_timeout", `The replay took longer than ${timeoutMs} ms for one step`));
    const onProgress = (): void => {
      timer?.cancel();
      timer = timeoutMs > 0 && !hasEnded ? clock.after(timeoutMs, timeOut) : undefined;
    };
    onProgress();
    runInCleanContext(() => replay(source, { claimed, stored, slot, onProgress })).then(resolve, reject);
  }).catch(errorMismatch);
  hasEnded = true;
  timer?.cancel();
  return { version, mismatch };
}

async function replay(
  source: ReplaySource,
  { claimed, stored, slot, onProgress }: Replay,
): Promise<Mismatch | undefined> {
  const { engine, settings, handlers } = source;
  const decoded = await settings.codec.decode(claimed.bytes, settings.resultBytesMax);
  const schema = settings.schemas?.[claimed.name || NAME_DEFAULT];
  const data = schema === undefined ? decoded : await validated(schema, decoded);
  const attempt = new Attempt(claimed, 0, 0);
  const job = new WorkerJob(readOnlyJobAccess(source), attempt, data, readOverrides(claimed.opts));
  return await new Promise((resolve) => {
    const context = new JobContext(job, attempt, {
      ...readOnlyContextParts(source, job),
      stepsOf: (_, handler) =>
        new StepRun({
          handler,
          id: claimed.id,
          ports: engine.ports,
          host: readOnlyStepHost(source, stored, { onBlock: resolve, onProgress }),
          slot,
          purpose: "check",
          onCall: (child) => settings.queues.note(child),
          beginStep: undefined,
          onExit: (ending) => resolve("error" in ending ? errorMismatch(ending.error) : undefined),
        }),
    });
    attempt.run.setContext(context);
    startUntracked(attempt);
    const run = context.stepsIfAny();
    new Promise((settle) => settle(unlessFailure(handlers.run(job, context)))).then(
      (value) => run?.end({ value }),
      (error: unknown) => run?.end({ error }),
    );
  });
}
