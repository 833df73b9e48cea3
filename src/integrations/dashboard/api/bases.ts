/** Which facts each action depends on. The forms for limits have theirs in `settings-endpoint.ts`. */

import { readFields } from "../../../features/command/job-place.ts";
import { listObjections } from "../../../features/history/history-restore.ts";
import type { QueueCore } from "../../../features/queue/queue.ts";
import { CONTEXT } from "../../../features/queue/queue-context.ts";
import { forecastCancel, internalName } from "../../../features/steps/reading.ts";
import type { Facts } from "../facts.ts";
import { whileUnchanged } from "../job-condition.ts";
import { cancelFacts, describeJob, payloadFacts, readJobFacts, stepFacts } from "../job-facts.ts";
import { readAnywhere } from "../past-jobs.ts";
import { assertUnredacted, type Basis, type Services } from "./endpoint.ts";
import { readContent } from "./job-details.ts";
import { schedulerFacts } from "./schedulers.ts";

/** What every action on a job depends on. */
const UNTOUCHED = ["phase", "retries", "cancelled"];

const isPayload = (name: string): boolean => name === "payload";

/** The facts that an action on a job depends on besides. */
function ofJob<Input extends { id: string }>(more: (input: Input) => string[]): Basis<Input> {
  return {
    subject: ({ id }) => `job:${id}`,
    describe: describeJob,
    guard: async (queue, input, { engine }) =>
      await whileUnchanged(engine, await queue[CONTEXT].placeOf(input.id), ...more(input).filter(isPayload)),
    async read(queue, input, services) {
      // Only the dialog that cancels a workflow sends these.
      const listedUndos = Object.keys(services.seen ?? {}).filter((name) => name.startsWith("undo:"));
      const names = [...UNTOUCHED, ...more(input), ...listedUndos];
      const facts = await readNamed(queue, input.id, { names, services });
      return Object.fromEntries(names.map((name) => [name, facts[name] ?? ""]));
    },
  };
}

/** Reads the payload and the steps only if one of the names needs them. */
async function readNamed(
  queue: QueueCore,
  id: string,
  { names, services }: { names: readonly string[]; services: Services },
): Promise<Facts> {
  const { engine, outlines } = services;
  const job = await queue[CONTEXT].placeOf(id);
  const facts = await readJobFacts(engine, job);
  if (names.some(isPayload)) {
    // A comparison would confirm a guess of a hidden value.
    assertUnredacted(services, "Editing");
    return { ...facts, ...payloadFacts((await readFields(engine, job, "payload"))[0]) };
  }
  const read = names.every((name) => name in facts) ? "gone" : await outlines.read(job);
  if (read === "gone") return facts;
  const { journal, state } = read;
  const isCancel = names.includes("undos") && state !== "dead";
  return { ...facts, ...(isCancel ? cancelFacts(forecastCancel(journal, state)) : stepFacts(journal)) };
}

/** An action that runs a job also depends on its payload, if its page has shown one. */
function withShownPayload<Input extends { id: string }>(
  basis: Basis<Input>,
  runsJob: (input: Input) => boolean = () => true,
): Basis<Input> {
  return {
    ...basis,
    describe: (name, values) =>
      name.startsWith("shown:") ? "The payload has been changed since it was shown." : describeJob(name, values),
    async read(queue, input, services) {
      const { id } = input;
      const facts = await basis.read(queue, input, services);
      if (!runsJob(input) || services.seen?.[`shown:${id}`] === undefined) return facts;
      return { ...facts, ...(await readContent(services, queue.name, { id, field: "payload" })).shown };
    },
  };
}

/**
 * Compares a retry with history if its page showed a past job. One that showed the job in memory is refused once that
 * is gone, so that it cannot bring back what a colleague has removed.
 */
function alsoFromHistory<Input extends { queue: string; id: string; force?: boolean }>(
  basis: Basis<Input>,
  isRetry: (input: Input) => boolean = () => true,
): Basis<Input> {
  return {
    ...basis,
    async read(queue, input, services) {
      if (services.seen?.["past"] === undefined || !isRetry(input)) return await basis.read(queue, input, services);
      const facts = await readAnywhere(services, input, (own) => basis.read(queue, input, own));
      if (input.force !== true) return facts;
      // `force` overrides every objection, so the operator must have seen them all.
      return { ...facts, objections: (await listObjections(queue[CONTEXT], input.id)).join() };
    },
  };
}

const RETRIES: readonly string[] = ["retry", "rerun", "retryCleanUp"];
const STOPS: readonly string[] = ["cancel", "forceCancel", "remove"];

const BY_CHANGE: Readonly<Record<string, string[]>> = {
  promote: ["runs"],
  tryBlocked: ["runs"],
  cancel: ["hasSteps", "undos", "doubts"],
  remove: ["hasSteps", "active"],
};

interface Step {
  readonly id: string;
  readonly step: string;
}

export const ON_JOB = {
  change: alsoFromHistory(
    withShownPayload(
      ofJob<{ queue: string; id: string; change: string }>(({ change }) => BY_CHANGE[change] ?? []),
      ({ change }) => !STOPS.includes(change),
    ),
    ({ change }) => RETRIES.includes(change),
  ),
  edit: ofJob(() => ["hasSteps", "payload"]),
  send: ofJob<{ id: string; name: string }>(({ name }) => [`wait:${name}`]),
  // The action compares its step in the journal that it changes.
  endSleep: ofJob(() => []),
  completeStep: ofJob<Step>(({ step }) => [`step:${step}`]),
  completeUndo: ofJob<Step>(({ step }) => [`step:${internalName("undo", step)}`]),
  retry: alsoFromHistory(withShownPayload(ofJob<{ queue: string; id: string }>(() => []))),
};

const describePause = (subject: string, now: string): string =>
  `The ${subject} has already been ${now === "true" ? "paused" : "resumed"}.`;

export const ON_QUEUE: Basis<{ lane?: string }> = {
  subject: ({ lane }) => (lane === undefined ? "queue" : `lane:${lane}`),
  describe: (name, { now }) => describePause(name, now),
  read: async (queue, { lane }) =>
    lane === undefined
      ? { queue: String(await queue.isPaused()) }
      : { lane: String((await queue.lane(lane).status()).isPaused) },
};

export const ON_WORKER: Basis<{ id: string }> = {
  subject: ({ id }) => `worker:${id}`,
  describe: (name, { now }) => describePause(name, now),
  async read(queue, { id }) {
    const worker = (await queue.workers()).find((each) => each.id === id);
    return worker === undefined ? {} : { worker: String(worker.isPaused) };
  },
};

const SCHEDULER_CHANGES: Readonly<Record<string, string>> = {
  schedule: "The scheduler has been given another schedule or job name since this was shown.",
  next: "That run is no longer the next one: it has been added or skipped.",
};

export const ON_SCHEDULER: Basis<{ id: string; change: string }> = {
  subject: ({ id }) => `scheduler:${id}`,
  describe: (name, { now }) => SCHEDULER_CHANGES[name] ?? describePause(name, now),
  async read(queue, { id, change }) {
    const found = await queue.getJobScheduler(id);
    if (found === undefined) return {};
    const { next, ...others } = schedulerFacts(found.info);
    return change === "skip" ? { ...others, next } : others;
  },
};
