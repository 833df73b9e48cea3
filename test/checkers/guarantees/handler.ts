/**
 * The handler of every job. It follows the script in the job's data and reports what it sees. Sandboxes load a compiled
 * copy of this file, so it imports only types from the repository.
 */

import { AsyncResource } from "node:async_hooks";
import type * as Api from "../../../src/index.ts";
import type { Outcome, Report, StepMessage } from "./history.ts";
import type { JobSpec, Misstep } from "./program.ts";

export type JobData = JobSpec & { readonly work?: string; readonly isParent?: boolean };

export type Job = Api.WorkerJob<JobData>;

export interface HandlerHost {
  readonly api: typeof Api;
  readonly worker: string;
  /** Put before `a` and `b` to get the real queue names. */
  readonly prefix: string;
  readonly limiter?: Api.Limiter | undefined;
  readonly report: (report: Report) => void;
  readonly after: (ms: number, action: () => void) => { cancel(): void };
  /** Blocks the event loop. Only programs with freezes have it. */
  readonly freeze?: ((ms: number) => Promise<void>) | undefined;
  /** Called when a handler starts to ignore its aborted signal. It ignores it until the promise resolves. */
  readonly onHang: (run: string, job: Job) => Promise<void>;
}

interface Run {
  readonly run: string;
  readonly job: Job;
  readonly context: Api.Context;
  readonly host: HandlerHost;
  readonly isBatch: boolean;
}

type Workflow = NonNullable<JobSpec["workflow"]>;

interface Ending {
  readonly outcome: Outcome;
  readonly error?: unknown;
}

/** What the errors of handlers carry, as those of an HTTP client carry a token. No log line may have it. */
export const SECRET = "made-up-secret";

function withSecret(error: Error): Error {
  return Object.assign(error, { detail: SECRET, request: { token: SECRET }, cause: { body: SECRET } });
}

/** A job as the flow API takes it. */
export function flowJobOf(
  job: JobSpec,
  prefix: string,
  extra: { isParent?: boolean; spawner?: string } = {},
): Api.FlowJob {
  const { children = [], ...data } = job;
  const { spawner, isParent = children.length > 0 } = extra;
  const below = spawner === undefined ? {} : { spawner };
  return {
    name: job.name ?? "plain",
    queueName: prefix + job.queue,
    data: { ...data, isParent, ...(spawner === undefined ? {} : { work: `${job.label} of ${spawner}` }) },
    opts: job.opts ?? {},
    ...(children.length > 0 ? { children: children.map((child) => flowJobOf(child, prefix, below)) } : {}),
  };
}

export function createHandlers(host: HandlerHost) {
  // Sandboxes share a worker's name, so a counter alone would not be unique.
  const salt = crypto.randomUUID().slice(0, 8);
  let count = 0;
  const begin = (job: Job, context: Api.Context, isBatch = false) =>
    start({ run: `${salt}${++count}`, job, context, host, isBatch });
  return {
    async single(job: Job, context: Api.Context): Promise<string> {
      const { ending, finish } = begin(job, context);
      const ended = await ending;
      finish(ended);
      if (ended.outcome !== "returned") throw ended.error;
      return job.id;
    },
    async batch(jobs: readonly Job[], context: Api.BatchContext): Promise<Api.BatchVerdicts> {
      const runs = jobs.map((job) => ({ job, ...begin(job, context.of(job), true) }));
      const endings = await Promise.all(
        runs.map(async ({ ending, finish }) => {
          const ended = await ending;
          // A job is suspended at once. All other outcomes wait for the end of the batch.
          if (ended.outcome === "suspended") finish(ended);
          return ended;
        }),
      );
      const verdicts = new Map<string, Api.BatchVerdict>();
      for (const [at, { job, finish }] of runs.entries()) {
        const ended = endings[at]!;
        if (ended.outcome !== "suspended") finish(ended);
        verdicts.set(job.id, ended.outcome === "returned" ? { result: job.id } : { error: ended.error });
      }
      return verdicts;
    },
  };
}

function start(current: Run): { ending: Promise<Ending>; finish: (ending: Ending) => void } {
  const { run, job, context, host } = current;
  // An operator's invalid update replaces all of the data.
  const { label = "unknown", queue = "a", isInvalid = false } = job.data as Partial<JobData>;
  const work = job.data.work ?? (job.scheduledAt === undefined ? label : `${label} at ${Number(job.scheduledAt)}`);
  const { id, name, lane, failures, stalled } = job;
  const { token, signal } = context;
  host.report({
    type: "start",
    run,
    worker: host.worker,
    queue,
    id,
    token,
    label,
    work,
    name,
    lane,
    failures,
    stalled,
    isInvalid,
  });
  const onAbort = () => host.report({ type: "abort", run, code: codeOf(signal.reason) ?? "unknown" });
  if (signal.aborted) onAbort();
  else signal.addEventListener("abort", onAbort);
  return {
    ending: perform(current).catch((error: unknown) => ({ outcome: outcomeOf(error, signal), error })),
    finish({ outcome, error }) {
      signal.removeEventListener("abort", onAbort);
      host.report({ type: "end", run, outcome, code: codeOf(error) });
    },
  };
}

async function perform(current: Run): Promise<Ending> {
  const { run, job, context, host } = current;
  const { isParent, checkpoints, ms = 0, misstep, spawns = [] } = job.data;
  if (/[^.]/.test(job.data.filler ?? "")) host.report({ type: "wrong value", run, of: "payload" });
  if (isParent) {
    const ids = (await context.children.results()).map(({ result }) => String(result));
    host.report({ type: "results", run, of: "children", ids });
  }
  const writes = job.data.writes ? [0, 1, 2].map((at) => context.output(`${run} ${at}`)) : [];
  // Every second run does not wait for its chunks.
  if (writes.length > 0 && /[02468]$/.test(run)) await Promise.all(writes);
  if (checkpoints) await job.updateData({ ...job.data });
  if (job.data.permit !== undefined && host.limiter !== undefined) await underPermit(current, host.limiter, ms);
  else if (ms > 0 || job.data.freeze) await busy(current, ms);
  if (isSlowReplay(current)) await sleep(current, job.data.workflow!.slowReplay!.ms);
  context.signal.throwIfAborted();
  if (spawns.length > 0) await spawn(current, spawns);
  if (misstep !== undefined && context.token <= misstep.times) return await stumble(current, misstep);
  if (job.data.workflow !== undefined && !current.isBatch) await followSteps(current, job.data.workflow);
  return { outcome: "returned" };
}

function isSlowReplay({ job, context: { token } }: Run): boolean {
  return token > 1 && token <= 1 + (job.data.workflow?.slowReplay?.runs ?? 0);
}

function underPermit(current: Run, limiter: Api.Limiter, ms: number): Promise<void> {
  const { run, job, context, host } = current;
  const key = job.data.permit?.key;
  const work = async () => {
    host.report({ type: "permit", run, key: key ?? "" });
    await busy(current, ms);
    host.report({ type: "release", run, key: key ?? "" });
  };
  return limiter.run(context, work, job.data.permit);
}

/** A handler never learns that a step suspended it, so its run counts as suspended until it reports another end. */
async function followSteps(current: Run, workflow: Workflow): Promise<void> {
  const { run, context, host } = current;
  const { step } = context;
  const received = (name: string, value: unknown) =>
    host.report({ type: "step value", run, step: name, value: JSON.stringify(value ?? null) });
  const work = ({ key, attempt }: Api.StepContext) => {
    host.report({ type: "step ran", run, step: "work", key });
    noteEnd(current, "work", { outcome: attempt <= workflow.failures ? "failed" : "completed" });
    if (attempt <= workflow.failures) throw withSecret(new Error("scripted failure"));
    return run;
  };
  host.report({ type: "end", run, outcome: "suspended" });
  const { paddingBytes, resultBytes, hasHook } = workflow;
  const cleanUp = (of: "undo" | "failure hook") => () => {
    host.report({ type: "clean-up", run, of });
    noteEnd(current, of === "undo" ? "large" : "notice", { isUndo: true });
  };
  if (hasHook === true) await step.onFailure("notice", cleanUp("failure hook"));
  if (resultBytes !== undefined) {
    const large = async ({ key, signal }: Api.StepContext) => {
      host.report({ type: "step ran", run, step: "large", key });
      if (workflow.largeMs !== undefined) {
        await sleep({ host, context: { signal } }, workflow.largeMs);
        throwIfAborted(current, "large", signal);
      }
      noteEnd(current, "large");
      return `result of ${run} `.padEnd(resultBytes, ".");
    };
    const text = await step.run("large", large, hasHook === true ? { undo: cleanUp("undo") } : {});
    const author = text.length === resultBytes ? /^result of (\w+) \.+$/.exec(text)?.[1] : undefined;
    if (author === undefined) host.report({ type: "wrong value", run, of: "step result" });
    received("large", author);
  }
  if (paddingBytes !== undefined) await runNoted(current, "padding", "x".repeat(paddingBytes));
  if (workflow.isLossy === true) await readLossyResult(current);
  if (workflow.isInterrupted === true) await interruptSteps(current);
  if (workflow.poll !== undefined) await hangWhilePolling(current, workflow.poll);
  const [result] = await Promise.all([step.run("work", work, workflow.run), step.sleep("rest", workflow.sleepMs)]);
  received("work", result);
  for (const name of ["first", "second"]) received(name, await step.wait(name, { timeout: 1, ...workflow.wait }));
}

function noteEnd({ run, host }: Run, step: string, end: Partial<Pick<StepMessage, "isUndo" | "outcome">> = {}): void {
  host.report({ type: "step ended", run, step, isUndo: false, outcome: "completed", ...end });
}

function throwIfAborted(current: Run, step: string, signal: AbortSignal): void {
  if (!signal.aborted) return;
  noteEnd(current, step, { outcome: codeOf(signal.reason) === "job_timeout" ? "failed" : "aborted" });
  signal.throwIfAborted();
}

function runNoted(
  current: Run,
  name: string,
  result: unknown,
  step: Pick<Api.Step, "run"> = current.context.step,
): Promise<unknown> {
  return step.run(name, () => {
    noteEnd(current, name);
    return result;
  });
}

/** A job that reads a lost part may no longer fail, so the checker reads outside every job. */
const OUTSIDE_JOBS = new AsyncResource("checker");

class Receipt {
  readonly file = Uint8Array.of(1, 2);
  readonly rows = Object.assign([7], { count: 1 });
  get total(): number {
    return 25;
  }
}

/** Each part arrives as it was sent, or reading it throws. None may read as `undefined`. */
async function readLossyResult(current: Run): Promise<void> {
  const receipt = (await runNoted(current, "lossy", new Receipt())) as Receipt;
  const reads = [
    () => Buffer.isBuffer(receipt.file),
    () => receipt.rows,
    () => receipt.rows.count,
    () => receipt.total,
  ];
  const seen = reads.map((read) => {
    try {
      return OUTSIDE_JOBS.runInAsyncScope<undefined, unknown>(read);
    } catch (error) {
      return codeOf(error);
    }
  });
  if (JSON.stringify([seen, receipt.file[1]]) !== '[[true,[7],"value_lost","value_lost"],2]')
    current.host.report({ type: "wrong value", run: current.run, of: "step result" });
}

/** One function snoozes at its first call in the job's first run, and another loses a race. */
async function interruptSteps(current: Run): Promise<void> {
  const { step, token } = current.context;
  let calls = 0;
  await step.run("ready", () => {
    const isEarly = token === 1 && ++calls === 1;
    noteEnd(current, "ready", { outcome: isEarly ? "postponed" : "completed" });
    if (isEarly) throw current.host.api.snooze(1);
  });
  const hang = async ({ signal }: Api.StepContext) => {
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    throwIfAborted(current, "slow", signal);
  };
  await step.race("race", {
    slow: (step) => step.run("slow", hang),
    quick: (step) => runNoted(current, "quick", 1, step),
  });
}

async function hangWhilePolling(current: Run, { read, everyMs, ms }: NonNullable<Workflow["poll"]>): Promise<void> {
  const { children, signal, token } = current.context;
  await runNoted(current, "check", 1);
  if (token > 1) return;
  let polledMs = 0;
  for (; polledMs < ms && !signal.aborted; polledMs += everyMs) {
    children[read]().catch(() => {});
    await new Promise<void>((resolve) => current.host.after(everyMs, resolve));
  }
  current.host.report({ type: "polled", run: current.run, ms: polledMs });
  signal.throwIfAborted();
}

async function spawn({ run, job, context, host }: Run, spawns: readonly JobSpec[]): Promise<void> {
  const keyed = Object.fromEntries(
    spawns.map((spec) => [spec.label, flowJobOf(spec, host.prefix, { spawner: job.id })]),
  );
  await context.children.add(keyed);
  for (const { key, id } of await context.children.pending()) {
    if (key !== undefined && key in keyed) host.report({ type: "stored", label: key, id, outcome: "spawned" });
  }
  const results = Object.values(await context.children.run(keyed, job.data.wait));
  host.report({ type: "results", run, of: "spawns", ids: results.filter((id) => typeof id === "string") });
}

async function stumble(current: Run, { does, ms = 1 }: Misstep): Promise<Ending> {
  const { api } = current.host;
  switch (does) {
    case "fail":
      return { outcome: "threw", error: withSecret(new Error("scripted failure")) };
    case "give up":
      return { outcome: "threw", error: withSecret(new api.UnrecoverableError("scripted failure")) };
    case "snooze":
      return { outcome: "postponed", error: api.snooze(ms) };
    case "give back":
      return { outcome: "postponed", error: new api.RequeueError() };
    case "rate limit":
      return { outcome: "postponed", error: new api.RateLimitError(ms) };
    case "lane back-off":
      return { outcome: "postponed", error: new api.RateLimitError(ms, { scope: "lane" }) };
    case "retry after":
      return { outcome: "postponed", error: new api.RateLimitError(new Headers({ "retry-after": "1" })) };
    case "wait in seconds":
      return { outcome: "postponed", error: ms % 3 === 0 ? api.snooze("1") : new api.RateLimitError(1) };
    case "hang":
      await sleep(current, ms);
      if (current.context.signal.aborted) await current.host.onHang(current.run, current.job);
      return { outcome: "returned" };
  }
}

/** Waits for an outside service, and blocks the process before or after that if the job says so. */
function busy(current: Run, ms: number): Promise<void> {
  const { freeze } = current.job.data;
  if (freeze === undefined) return sleep(current, ms);
  const block = () => current.host.freeze!(freeze.forMs);
  if (ms === 0) return block();
  return freeze.when === "first" ? block().then(() => sleep(current, ms)) : sleep(current, ms).then(block);
}

/** Resolves after `ms`, or when the signal aborts. */
function sleep(
  { host, context: { signal } }: Pick<Run, "host"> & { context: { signal: AbortSignal } },
  ms: number,
): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const timer = host.after(ms, resolve);
    signal.addEventListener("abort", () => {
      timer.cancel();
      resolve();
    });
  });
}

function outcomeOf(error: unknown, signal: AbortSignal): Outcome {
  if ((error as Error).name === "ParkedError") return "suspended";
  if ((error as Error).name === "DelayedError") return "postponed";
  if (signal.aborted && error === signal.reason) return "aborted";
  return /^(?:disconnected|timeout|server_busy|not_durable|lease_lost|closed|out_of_memory|not_stored)$/.test(
    codeOf(error) ?? "",
  )
    ? "trouble"
    : "threw";
}

function codeOf(error: unknown): string | undefined {
  return (error as { code?: string } | undefined)?.code;
}
