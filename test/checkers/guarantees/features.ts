/**
 * The table from which programs are generated. To add an option, add an entry or extend one. If the option cannot
 * affect a guarantee, list it in `unrelated-options.ts` instead.
 */

import { FIXED_TEXTS } from "../../support/fixed-texts.ts";
import type { Draw } from "../runner/draw.ts";
import {
  type Action,
  ATTEMPTS_DEFAULT,
  type CallStep,
  type JobSpec,
  type Options,
  type Program,
  type QueueName,
  type WorkerStep,
} from "./program.ts";

/** A queue adds a `single` job, and a scheduler a `template`. In a flow, a `branch` is both a child and a parent. */
export type Role = "single" | "template" | "leaf" | "branch" | "parent";

/** Random choices, and parts of the program that is being generated. */
export type Tools = Draw & {
  /** One of the program's queues, and one of its workers. */
  readonly queue: QueueName;
  readonly worker: WorkerStep;
  /** The template of one of its schedulers. */
  readonly template: JobSpec | undefined;
  /** A new job in `queue`, or in any queue if it is part of a flow, with a mix of the program's features. */
  readonly job: (role: Role, more?: Partial<JobSpec>) => JobSpec;
  /** A child, which may have children of its own. */
  readonly child: () => JobSpec;
  /** A call on `queue`, and one that picks a job in the space-separated `states`. */
  readonly call: (method: string, ...args: unknown[]) => CallStep;
  readonly callOn: (states: string, method: string, ...args: unknown[]) => CallStep;
};

export interface Feature {
  /** The public options that this entry sets, as space-separated `Type.option`. */
  readonly covers?: string;
  /** How many times more often than others it is chosen. */
  readonly weight?: number;
  /** Features that it needs in order to do anything. */
  readonly needs?: readonly string[];
  readonly needsRealTime?: boolean;
  /** Changes the whole program. */
  readonly program?: (
    tools: Tools,
  ) => Pick<
    Program,
    "isDefined" | "movesJobs" | "declaredLimits" | "hasDateDelays" | "queueOptions" | "latencyMs" | "limiter" | "pool"
  >;
  /** Runs for each queue before the first step. */
  readonly setup?: (tools: Tools) => Action[];
  /** Changes some of the jobs with one of these `roles` (default: all). */
  readonly job?: (tools: Tools) => Partial<JobSpec>;
  readonly roles?: readonly Role[];
  /** The change adds children, so the generator bounds it. */
  readonly hasChildren?: boolean;
  /** Changes some of the workers. `isSingleOnly` leaves out batch workers. */
  readonly worker?: (tools: Tools) => Partial<WorkerStep>;
  readonly isSingleOnly?: boolean;
  /** Steps that add jobs, and steps that act on them later. Returning `tools.worker` starts a copy of it. */
  readonly adds?: (tools: Tools) => Action[];
  readonly acts?: (tools: Tools) => Action[];
}

const WAITING = "pending scheduled awaiting_children";
const ANY = `${WAITING} active dead completed`;
const LANES = ["ordered", "limited", "free"] as const;

const option = (covers: string, opts: (tools: Tools) => Options, more: Feature = {}): Feature => ({
  covers,
  job: (tools) => ({ opts: opts(tools) }),
  ...more,
});

const workerOption = (covers: string, options: (tools: Tools) => Options, more: Feature = {}): Feature => ({
  covers,
  worker: (tools) => ({ options: options(tools) }),
  ...more,
});

/** Each mode has its own deduplication ID. */
const deduplicate = (id: string, covers: string, mode: (tools: Tools) => Options): Feature =>
  option(covers, (tools) => ({ deduplication: { id, ...mode(tools) } }), { roles: ["single"] });

const misstep = (does: NonNullable<JobSpec["misstep"]>["does"], weight = 1): Feature => ({
  weight,
  job: ({ int, ms }) => ({ misstep: { does, times: int(1, 3), ms: ms(1, 8) } }),
});

const scheduler = (covers: string, repeat: (tools: Tools) => Options): Feature => ({
  covers,
  adds: (t) => [
    { do: "schedule", repeat: { every: t.ms(3, 12), limit: 5, ...repeat(t) }, template: t.job("template") },
  ],
});

const rate = ({ int, ms, oneOf }: Tools): Options => ({
  max: int(1, 3),
  duration: `${ms(3, 10)}ms`,
  ...oneOf({ algorithm: "window" }, { algorithm: "sliding" }, { algorithm: "bucket", burst: 1 }),
});

/** Its rate allows a call that costs 2. */
function withLimiter(t: Tools): Pick<Program, "limiter"> {
  const rates = t.chance() ? [{ ...rate(t), max: t.int(2, 3), burst: undefined }] : [];
  return { limiter: { concurrency: t.int(1, 2), rate: rates, maxWait: t.ms(0, 6), lease: t.ms(40) } };
}

/** Jobs in two lanes that have no settings of their own, under a setting of the queue. */
const tenants = (covers: string, limits: (tools: Tools) => Options): Feature =>
  option(covers, ({ int }) => ({ lane: `tenant-${int(1, 2)}` }), {
    setup: (t) => [t.call("setLimits", limits(t))],
  });

const JOB_OPTIONS: Record<string, Feature> = {
  delay: option("JobOptions.delay", ({ ms }) => ({ delay: ms(1, 25) })),
  "delay until a date": option("JobOptions.delay", ({ ms }) => ({ delay: ms(1, 25) }), {
    program: () => ({ hasDateDelays: true }),
  }),
  priority: option("JobOptions.priority", ({ int }) => ({ priority: int(1, 2) })),
  lifo: option("JobOptions.lifo", () => ({ lifo: true })),
  attempts: option("JobOptions.attempts", ({ int }) => ({ attempts: int(1, 2) }), { weight: 2 }),
  backoff: option("JobOptions.backoff", ({ ms, oneOf }) => ({
    backoff: oneOf<unknown>(0, ms(1, 15), { type: "exponential", delay: ms(1, 4), jitter: 0.5 }),
  })),
  timeout: option("JobOptions.timeout", ({ ms }) => ({ timeout: ms(2, 10) })),
  expiry: option("JobOptions.expireIn JobOptions.ttl", (t) => ({ [t.oneOf("expireIn", "ttl")]: t.ms(1, 15) }), {
    weight: 2,
  }),
  deadline: option("JobOptions.deadline", ({ ms }) => ({ deadline: ms(1, 30) }), { weight: 2 }),
  cost: option("JobOptions.cost", ({ int }) => ({ cost: int(2, 4) })),
  lane: option("JobOptions.lane JobOptions.concurrencyKey", (t) => ({ [t.oneOf("lane", "concurrencyKey")]: "free" })),
  "keep completed": option("JobOptions.removeOnComplete", (t) => ({
    removeOnComplete: t.oneOf<unknown>(false, false, { age: `${t.ms(5, 30)}ms` }),
  })),
  "forget dead": option("JobOptions.removeOnFail", (t) => ({
    removeOnFail: t.oneOf<unknown>(true, 1, { age: `${t.ms(5, 30)}ms` }),
  })),
  "keep result": option("JobOptions.keepResult", ({ ms }) => ({ keepResult: ms(10, 50) })),
  tags: option("JobOptions.tags", ({ oneOf }) => ({ tags: oneOf(["red"], ["blue"], ["red", "blue"]) }), {}),
  "job ID": option("JobOptions.jobId", ({ int }) => ({ jobId: `custom-${int(1, 2)}` }), { roles: ["single", "leaf"] }),
  "replace finished": option("JobOptions.replaceFinished", () => ({ jobId: "custom-1", replaceFinished: true }), {
    roles: ["single"],
  }),
  deduplication: option(
    "JobOptions.deduplication DeduplicationOptions.id SchedulerJobOptions.deduplication",
    () => ({ deduplication: { id: "plain" } }),
    { roles: ["single", "leaf", "template"], weight: 2 },
  ),
  throttle: deduplicate("throttle", "DeduplicationOptions.ttl DeduplicationOptions.extend", (t) => ({
    ttl: `${t.ms(2, 20)}ms`,
    extend: t.chance(),
  })),
  replace: deduplicate("replace", "DeduplicationOptions.replace", () => ({ replace: true })),
  "keep last": deduplicate("keep-last", "DeduplicationOptions.keepLastIfActive", () => ({ keepLastIfActive: true })),
  exclusive: deduplicate("exclusive", "DeduplicationOptions.policy", () => ({ policy: "exclusive" })),
  short: deduplicate("short", "", () => ({ policy: "short" })),
  singleton: deduplicate("singleton", "", () => ({ policy: "singleton" })),
  stately: deduplicate("stately", "", () => ({ policy: "stately" })),
  debounce: option(
    "JobOptions.debounce DebounceOptions.*",
    ({ ms }) => ({ debounce: { id: "burst", wait: ms(1, 6), maxWait: ms(10) } }),
    { roles: ["single"] },
  ),
};

const HANDLERS: Record<string, Feature> = {
  slow: { weight: 4, job: ({ ms }) => ({ ms: ms(1, 12) }) },
  fail: {
    weight: 3,
    job: ({ oneOf, ms }) => ({ misstep: { does: "fail", times: oneOf(1, 2, 9, ATTEMPTS_DEFAULT), ms: ms(1, 8) } }),
  },
  "give up": misstep("give up", 3),
  snooze: misstep("snooze"),
  "give back": misstep("give back"),
  "rate limit error": misstep("rate limit"),
  "wait in seconds": misstep("wait in seconds"),
  "lane back-off": { ...misstep("lane back-off"), covers: "RateLimitOptions.scope" },
  "retry after": { ...misstep("retry after"), weight: 0.2 },
  hang: { job: ({ ms }) => ({ misstep: { does: "hang", times: 1, ms: ms(15) }, opts: { timeout: ms(2, 6) } }) },
  limiter: {
    covers: "LimiterOptions.* LimiterRunOptions.key LimiterKeyOptions.key",
    program: withLimiter,
    job: (t) => ({ ms: t.ms(1, 8), permit: t.oneOf({}, {}, { key: "tenant" }) }),
  },
  output: {
    covers: "WorkerOptions.keepOutput",
    job: () => ({ writes: true }),
    worker: () => ({ options: { keepOutput: "1h" } }),
    isSingleOnly: true,
  },
  limiterCost: {
    covers: "LimiterRunOptions.cost",
    program: withLimiter,
    job: (t) => ({ ms: t.ms(1, 8), permit: { cost: t.int(1, 2) } }),
  },
  checkpoint: { job: () => ({ checkpoints: true }) },
};

const QUEUE_SETTINGS: Record<string, Feature> = {
  "ordered lane": option("", () => ({ lane: "ordered" }), {
    weight: 3,
    setup: (t) => [{ ...t.call("ordered", true), lane: "ordered" }],
  }),
  "lane limit": option("", () => ({ lane: "limited" }), {
    setup: (t) => [{ ...t.call("limit", t.int(1, 2)), lane: "limited" }],
  }),
  "lane rate": option("Rate.*", () => ({ lane: "limited" }), {
    setup: (t) => [{ ...t.call("rate", rate(t)), lane: "limited" }],
  }),
  "lane weight": option("", () => ({ lane: "free" }), { setup: (t) => [{ ...t.call("weight", 2), lane: "free" }] }),
  "default lane limit": tenants("LimitsChange.lanes LaneDefaults.concurrency", (t) => ({
    lanes: { concurrency: t.int(1, 2) },
  })),
  "default lane rate": tenants("LaneDefaults.rate", (t) => ({ lanes: { rate: rate(t) } })),
  "ordered by default": tenants("LaneDefaults.ordered", () => ({ lanes: { ordered: true } })),
  "continue after a death": tenants("LaneDefaults.onDead", () => ({ lanes: { ordered: true, onDead: "continue" } })),
  "lane cap": tenants("LaneDefaults.maxWaiting", (t) => ({ lanes: { maxWaiting: t.int(1, 3) } })),
  "queue cap": tenants("LimitsChange.maxWaiting", (t) => ({ maxWaiting: t.int(2, 5) })),
  "slot fairness": tenants("LimitsChange.fairness", () => ({ fairness: "slots" })),
  "queue rate": { covers: "LimitsChange.rate", setup: (t) => [t.call("setLimits", { rate: rate(t) })] },
  "global concurrency": {
    covers: "LimitsChange.concurrency",
    setup: (t) => [t.call("setLimits", { concurrency: t.int(1, 2) })],
  },
  "name limit": {
    covers: "LimitsChange.names",
    job: () => ({ name: "special" }),
    setup: (t) => [t.call("setLimits", { names: { special: rate(t) } })],
  },
  "queue order": { setup: (t) => [t.call("setOrder", t.oneOf("fifo", "lifo"))] },
  "queue retention": {
    covers: "RetentionChange.removeOnComplete",
    setup: (t) => [t.call("setRetention", { removeOnComplete: 100 })],
  },
  "stored events": { covers: "QueueOptions.events", program: () => ({ queueOptions: { events: { stream: true } } }) },
  "default options": {
    covers: "QueueOptions.defaultJobOptions FlowQueueOptions.defaultJobOptions",
    program: () => ({ queueOptions: { defaultJobOptions: { attempts: 1 } } }),
  },
  definition: {
    covers:
      "*.jobOptions *.jobNames *.tagsOf QueueOptions.laneOf QueueOptions.messageNames QueueOptions.defaultSendOptions",
    program: () => ({ isDefined: true }),
  },
  "move to a lane": { needs: ["definition"], program: () => ({ movesJobs: true }) },
  "declared limits": {
    needs: ["definition", "concurrency", "bulk"],
    program: (t) => ({ declaredLimits: { concurrency: t.int(1, 2), ...(t.chance() && { rate: rate(t) }) } }),
  },
  "changed limits": {
    needs: ["definition", "declared limits", "close worker"],
    worker: (t) => ({ limits: { rate: t.oneOf(null, { max: 1000, duration: "1s" }, { max: 2000, duration: "1s" }) } }),
  },
  "declared order": option("", ({ int }) => ({ lane: `tenant-${int(1, 2)}` }), {
    needs: ["definition"],
    program: () => ({ declaredLimits: { lanes: { ordered: true } } }),
    // Order is promised once a worker has stored it.
    setup: ({ queue, call }) => {
      const worker = `first-${queue}`;
      return [
        { do: "work", worker, queue },
        { ...call("waitUntilReady"), worker },
        { ...call("close"), worker },
      ];
    },
  }),
  "child schema": {
    covers: "WorkerOptions.queues",
    needs: ["schema"],
    // Gives every worker the `queues` option.
    program: () => ({}),
    hasChildren: true,
    job: (t) => ({ spawns: [t.job("leaf", { isInvalid: t.chance() })] }),
  },
  schema: {
    covers: "QueueOptions.schemas FlowProducerOptions.queues FlowQueueOptions.schemas",
    program: () => ({ queueOptions: { schemas: true } }),
    adds: (t) => {
      const invalid = (role: Role) => t.job(role, { isInvalid: true });
      return [
        t.oneOf<Action>(
          { do: "add", jobs: [invalid("single")] },
          { do: "addBulk", jobs: [t.job("single"), invalid("single")] },
          { do: "flow", jobs: [t.job("parent", { children: [t.child(), invalid("leaf")] })] },
          { do: "schedule", repeat: { every: t.ms(5), limit: 1 }, template: invalid("template") },
        ),
      ];
    },
    acts: (t) => [t.callOn(WAITING, "updateData", "$id", { isInvalid: true })],
  },
};

const ADDS: Record<string, Feature> = {
  bulk: { weight: 2, adds: (t) => [{ do: "addBulk", jobs: t.times(2, 5, () => t.job("single")) }] },
  "send that adds": {
    covers: "SendOptions.add",
    adds: (t) => {
      const workflow = { failures: 0, run: {}, sleepMs: t.ms(0, 3), wait: { for: "go", timeout: t.ms(1, 4) } };
      // Like a parent, such a job takes no option that makes it unique.
      return [{ do: "send", jobs: [t.job("parent", { workflow })], gapsMs: t.times(1, 6, () => t.ms(0, 6)) }];
    },
  },
  "redelivered messages": {
    covers: "SendOptions.keyTtl QueueOptions.messageSchemas",
    program: () => ({ queueOptions: { messageSchemas: true } }),
    adds: (t) => {
      const workflow = { failures: 0, run: {}, sleepMs: t.ms(0, 3), wait: { for: "go", timeout: t.ms(1, 4) } };
      const gapsMs = t.times(2, 5, () => t.ms(0, 12));
      return [{ do: "send", jobs: [t.job("parent", { workflow })], gapsMs, keyTtl: "1d" }];
    },
  },
  "outage of a key": {
    needs: ["retry in bulk"],
    adds: (t) => {
      const workflow = {
        failures: 1,
        run: { attempts: 1 },
        sleepMs: t.ms(1, 3),
        wait: { for: "go", timeout: t.ms(1, 4) },
      };
      return [{ do: "send", jobs: [t.job("parent", { workflow })], gapsMs: t.times(2, 4, () => t.ms(0, 2)) }];
    },
  },
  "add and wait": { covers: "AddAndWaitOptions.*", adds: (t) => [{ do: "addAndWait", jobs: [t.job("single")] }] },
  flow: { weight: 4, adds: (t) => [{ do: "flow", jobs: [t.job("parent", { children: t.times(1, 3, t.child) })] }] },
  chain: { adds: (t) => [{ do: "chain", jobs: t.times(2, 4, (at) => t.job(at === 0 ? "leaf" : "parent")) }] },
  graph: {
    adds: (t) => {
      const shared = t.job("leaf");
      const middle = t.times(2, 2, () => t.job("parent", { needs: [shared.label] }));
      const top = t.times(0, 1, () => t.job("parent", { needs: middle.map(({ label }) => label) }));
      return [{ do: "graph", jobs: [shared, ...middle, ...top] }];
    },
  },
  "batch callback": {
    adds: (t) => {
      const callback = t.job("parent", { callback: t.oneOf("onComplete", "onSuccess", "onDeath") });
      return [{ do: "batch", jobs: [callback, ...t.times(1, 3, () => t.job("leaf"))] }];
    },
  },
  "child policy": option("FlowJobOptions.onFailure", (t) => ({ onFailure: t.oneOf("ignore", "continue", "remove") }), {
    roles: ["leaf", "branch"],
    needs: ["flow"],
  }),
  "inherit lane": option("FlowJobOptions.inheritLane", () => ({ inheritLane: true }), {
    roles: ["branch"],
    needs: ["flow", "ordered lane"],
  }),
  spawn: { weight: 3, hasChildren: true, job: (t) => ({ spawns: t.times(1, 2, t.child) }) },
  steps: {
    weight: 2,
    covers: "StepRunOptions.* StepWaitOptions.*",
    job: ({ int, ms }) => ({
      workflow: {
        failures: int(0, 2),
        run: { attempts: int(2, 3), backoff: ms(0, 4), timeout: ms(5, 10) },
        sleepMs: ms(0, 10),
        wait: { for: "go", timeout: ms(1, 10) },
      },
    }),
  },
  "commits and hooks": {
    job: (t) => {
      const workflow = FEATURES["steps"]!.job!(t).workflow!;
      return { workflow: { ...workflow, run: { ...workflow.run, commit: t.chance() }, hasHook: true } };
    },
  },
  // Its jobs keep attempts to spare and spawn none that could fail, because a blocked job waits for minutes.
  // test/checkers/workflows/blocking/ has those outages.
  "blocking workflow": {
    roles: ["single", "leaf"],
    job: (t) => ({
      ...FEATURES["steps"]!.job!(t),
      name: "blocking",
      spawns: [],
      opts: { attempts: 50, timeout: t.ms(1000) },
    }),
    worker: () => ({ options: { workflows: { blocking: { ifExhausted: "block" } } } }),
    isSingleOnly: true,
  },
  "lost parts": {
    job: (t) => ({ workflow: { ...FEATURES["steps"]!.job!(t).workflow!, isLossy: true } }),
  },
  "step cache": {
    covers: "WorkerOptions.stepCacheBytes",
    job: (t) => ({ workflow: { ...FEATURES["steps"]!.job!(t).workflow!, paddingBytes: 33_000, isInterrupted: true } }),
    worker: ({ oneOf }) => ({ options: { stepCacheBytes: oneOf(0, 50_000, 2 ** 20) } }),
  },
  "spawn timeout": {
    covers: "WaitOptions.timeout",
    hasChildren: true,
    job: (t) => ({ spawns: [t.child()], wait: { timeout: t.ms(2, 20) } }),
  },
  scheduler: scheduler("RepeatOptions.every RepeatOptions.limit RepeatOptions.immediately", (t) => ({
    immediately: t.chance(),
  })),
  "overlap skip": scheduler("RepeatOptions.overlap", () => ({ overlap: "skip" })),
  "overlap queue": scheduler("", () => ({ overlap: "queue" })),
  "missed runs": scheduler("RepeatOptions.missed RepeatOptions.jitter", (t) => ({
    missed: t.oneOf<unknown>("skip", { all: 3 }),
    jitter: t.ms(0, 2),
  })),
  "stream writers": { acts: ({ int }) => [{ do: "append", count: int(2, 10) }] },
};

const WORKERS: Record<string, Feature> = {
  "batch worker": {
    covers:
      "BatchWorkerOptions.minSize BatchWorkerOptions.maxSize BatchWorkerOptions.timeout BatchWorkerOptions.oneLane",
    weight: 2,
    worker: (t) => ({
      isBatch: true,
      options: { minSize: t.int(1, 2), maxSize: t.int(2, 3), timeout: t.ms(1, 10), oneLane: t.chance() },
    }),
  },
  sandbox: workerOption(
    "WorkerOptions.sandbox SandboxOptions.mode SandboxOptions.recycleAfterJobs",
    (t) => ({
      sandbox: { mode: t.oneOf("thread", "thread", "process"), recycleAfterJobs: t.int(4, 50) },
    }),
    { isSingleOnly: true, needsRealTime: true },
  ),
  "named handlers": {
    isSingleOnly: true,
    job: () => ({ name: "special" }),
    worker: (t) => ({ names: [t.oneOf("plain", "special")] }),
  },
  concurrency: workerOption(
    "WorkerOptions.concurrency BatchWorkerOptions.concurrency",
    ({ int }) => ({ concurrency: int(2, 4) }),
    { weight: 4 },
  ),
  pool: workerOption(
    "WorkerPoolOptions.concurrency WorkerOptions.pool WorkerOptions.weight",
    ({ int }) => ({ weight: int(1, 3) }),
    { program: ({ int }) => ({ pool: { concurrency: int(1, 3) } }) },
  ),
  "no prefetch": workerOption("WorkerOptions.prefetch", () => ({ prefetch: 0 }), { isSingleOnly: true }),
  "worker timeout": workerOption(
    "WorkerOptions.timeout WorkerOptions.timeouts",
    ({ ms }) => ({ timeout: ms(3, 10), timeouts: { special: ms(2, 6) } }),
    { isSingleOnly: true },
  ),
  "worker retries": workerOption("WorkerOptions.attempts WorkerOptions.backoff", (t) => ({
    attempts: t.int(1, 2),
    backoff: t.ms(0, 10),
  })),
  "worker retention": workerOption("WorkerOptions.removeOnComplete WorkerOptions.removeOnFail", (t) =>
    t.oneOf({ removeOnComplete: false }, { removeOnFail: true }),
  ),
  "worker timing": workerOption(
    "WorkerOptions.lease WorkerOptions.heartbeatInterval WorkerOptions.stopGrace",
    ({ ms }) => ({
      lease: ms(20, 50),
      heartbeatInterval: ms(5, 15),
      stopGrace: ms(0, 8),
    }),
  ),
  "crash limit": workerOption("WorkerOptions.crashLimit", ({ int }) => ({ crashLimit: int(1, 2) }), {
    needs: ["crash"],
  }),
  "standalone services": workerOption(
    "WorkerOptions.flowRelay WorkerOptions.schedulers FlowRelayOptions.heartbeatInterval SchedulerOptions.heartbeatInterval",
    () => ({ flowRelay: false, schedulers: false }),
  ),
};

const OPERATOR: Record<string, Feature> = {
  retry: { weight: 3, acts: (t) => [t.callOn("dead", "retry", "$id")] },
  "retry completed": { needs: ["keep completed"], acts: (t) => [t.callOn("completed", "retry", "$id", "completed")] },
  "retry flow": { weight: 2, acts: (t) => [t.callOn("dead", "retryFlow", "$id")] },
  "skip failed children": {
    covers: "RetryOptions.state RetryOptions.skipFailedChildren RetryJobsOptions.skipFailedChildren",
    acts: (t) => [
      t.oneOf(
        t.callOn("dead", "retry", "$id", { state: "dead", skipFailedChildren: true }),
        t.call("retryJobs", {}, { skipFailedChildren: true }),
      ),
    ],
  },
  "retry with messages": {
    covers: "RetryOptions.messages RetryJobsOptions.messages",
    needs: ["steps"],
    acts: (t) => {
      const options = { messages: t.oneOf("redeliver", "discard") };
      return [t.oneOf(t.callOn("dead", "retry", "$id", options), t.call("retryJobs", {}, options))];
    },
  },
  "send messages": {
    covers: "SendOptions.key",
    needs: ["steps"],
    acts: (t) =>
      t.times(1, 3, () => {
        const key = `m${t.int(1, 3)}`;
        return t.callOn(`${WAITING} active`, "send", "$id", "go", key, { key });
      }),
  },
  "send by tag": {
    covers: "SendToJobsOptions.*",
    needs: ["steps", "tags"],
    acts: (t) =>
      t.times(1, 3, () => {
        const tag = t.oneOf("red", "blue");
        const key = `all-${tag}-${t.int(1, 2)}`;
        return t.call("sendToJobs", { tag }, "go", key, { key, ...(t.chance() && { ifDead: "keep" }) });
      }),
  },
  "cancel by tag": {
    covers: "JobFilter.tag",
    needs: ["tags"],
    acts: (t) => [t.call("cancelJobs", { tag: t.oneOf("red", "blue") }, { reason: "bulk" })],
  },
  "retry from a step": {
    covers: "RetryOptions.fromStep",
    needs: ["steps"],
    // Few other workflows die, so without this one the retry would seldom find a job that has the step.
    adds: (t) => {
      const workflow = FEATURES["steps"]!.job!(t).workflow!;
      const failing = { ...workflow, failures: 2, run: { ...workflow.run, attempts: 2 } };
      return [{ do: "add", jobs: [t.job("single", { workflow: failing })] }];
    },
    acts: (t) => [t.callOn("dead", "retry", "$id", { fromStep: t.oneOf("work", "rest") })],
  },
  "act on suspended jobs": {
    covers: "*.suspended",
    needs: ["steps"],
    acts: (t) => [
      t.oneOf(
        t.call("drain", { scheduled: true, suspended: true }),
        t.call("clean", { state: "scheduled", suspended: true }),
        t.call("promoteJobs", {}, { suspended: true }),
      ),
    ],
  },
  "retry in bulk": {
    covers: "BulkOptions.limit",
    weight: 2,
    acts: (t) => [t.oneOf(t.call("retryJobs", {}), t.call("retryJobs", {}, { limit: t.int(1, 3) }))],
  },
  cancel: { weight: 2, acts: (t) => [t.callOn(t.oneOf(WAITING, `${WAITING} active`), "cancel", "$id")] },
  "cancel with the words of another cause": {
    acts: (t) => [t.callOn("active", "cancel", "$id", t.oneOf("deadline exceeded", ...FIXED_TEXTS))],
  },
  "cancel in bulk": {
    covers: "CancelJobsOptions.reason",
    weight: 2,
    acts: (t) => [
      t.call("cancelJobs", t.oneOf<Options>({ since: 0 }, { name: "plain" }, { lane: t.oneOf(...LANES) }), {
        reason: "bulk",
      }),
    ],
  },
  remove: { acts: (t) => [t.callOn(ANY, "remove", "$id")] },
  "remove flow": {
    covers: "RemoveOptions.removeChildren",
    needs: ["flow"],
    acts: (t) => [
      t.oneOf(t.callOn(ANY, "remove", "$id", { removeChildren: true }), {
        ...t.callOn("awaiting_children dead", "removeFlow", "$place"),
        isOnFlows: true,
      }),
    ],
  },
  "remove in bulk": {
    covers: "JobFilter.state",
    acts: (t) => [t.call("removeJobs", { state: t.oneOf("pending", "scheduled", "dead", "awaiting_children") })],
  },
  "act by kind of wait": {
    covers: "JobFilter.waitKind",
    acts: (t) => [
      t.call(
        t.oneOf("removeJobs", "promoteJobs"),
        {
          state: "scheduled",
          waitKind: t.oneOf("delay", "message", "permit", "job"),
        },
        { suspended: false },
      ),
    ],
  },
  "act by due time": {
    covers: "JobFilter.dueBy",
    acts: (t) => [t.call(t.oneOf("cancelJobs", "promoteJobs"), { dueBy: t.oneOf(0, 8e12) })],
  },
  drain: {
    covers: "DrainOptions.lanes DrainOptions.scheduled",
    acts: (t) => [t.call("drain", { lanes: t.chance(), scheduled: t.chance() })],
  },
  "drain scheduled": {
    covers: "DrainOptions.scheduled",
    acts: (t) => [t.call("drain", { lanes: t.chance(), scheduled: true })],
  },
  "undecided drain": { acts: (t) => [t.call("drain", {})] },
  "clean lanes": {
    covers: "CleanOptions.lanes",
    acts: (t) => [t.call("clean", { state: "pending", lanes: t.chance() })],
  },
  "drain lane": { acts: (t) => [{ ...t.call("drain"), lane: t.oneOf(...LANES) }] },
  clean: {
    covers: "CleanOptions.state CleanOptions.olderThan CleanOptions.limit",
    acts: (t) => [
      t.call("clean", {
        state: t.oneOf("pending", "scheduled", "awaiting_children", "dead", "completed"),
        olderThan: `${t.ms(0, 3)}ms`,
        limit: t.int(1, 5),
      }),
    ],
  },
  promote: { acts: (t) => [t.oneOf(t.callOn(WAITING, "promote", "$id"), t.call("promoteJobs", {}))] },
  "change delay": { acts: (t) => [t.callOn(WAITING, "changeDelay", "$id", t.ms(0, 10))] },
  "change priority": {
    covers: "PriorityOptions.lifo",
    acts: (t) => [t.callOn(WAITING, "changePriority", "$id", t.int(0, 2), { lifo: t.chance() })],
  },
  reassign: { acts: (t) => [{ ...t.callOn("pending", "reassign", "$id"), lane: t.oneOf(...LANES) }] },
  "run scheduler now": {
    needs: ["overlap skip"],
    acts: ({ call, template }) =>
      template ? [{ ...call("runJobScheduler", template.label), queue: template.queue }] : [],
  },
  "pause scheduler": {
    needs: ["scheduler"],
    acts: ({ call, template }) =>
      template
        ? ["pause", "resume"].map((verb) => ({ ...call(`${verb}JobScheduler`, template.label), queue: template.queue }))
        : [],
  },
  "pause queue": { acts: (t) => [t.call("pause"), t.call("resume")] },
  "lift rate limit": {
    needs: ["rate limit error", "lane back-off"],
    acts: (t) => [t.call("lift rate limit"), ...LANES.map((lane) => ({ ...t.call("lift rate limit"), lane }))],
  },
  "pause lane": { acts: (t) => ["pause", "resume"].map((method) => ({ ...t.call(method), lane: "ordered" })) },
  "pause worker": {
    acts: (t) => ["pause", "resume"].map((method) => ({ ...t.call(method), worker: t.worker.worker })),
  },
  "close worker": {
    acts: (t) => [{ ...t.call("close", { timeout: t.ms(0, 10) }), worker: t.worker.worker }, t.worker],
  },
};

const FAULTS: Record<string, Feature> = {
  crash: {
    weight: 2,
    acts: ({ worker, int }) => [{ do: "crash", worker: worker.worker, afterCalls: int(0, 6) }, worker],
  },
  signal: {
    acts: ({ worker, ms }) => [{ do: "crash", worker: worker.worker, afterCalls: 0, finishMs: ms(0, 10) }, worker],
  },
  "worker loses reply": {
    acts: ({ worker, int }) => [{ do: "lose reply", worker: worker.worker, afterCalls: int(0, 6) }],
  },
  "caller loses reply": { adds: ({ int }) => [{ do: "lose reply", afterCalls: int(0, 4) }] },
  "retry on disconnect": {
    covers: "QueueOptions.retryOnDisconnect FlowProducerOptions.retryOnDisconnect JobOptions.retryOnDisconnect",
    needs: ["caller loses reply"],
    program: () => ({ queueOptions: { retryOnDisconnect: true } }),
    job: () => ({ opts: { retryOnDisconnect: true } }),
    roles: ["single"],
  },
  latency: { weight: 2, program: ({ int }) => ({ latencyMs: int(1, 10) }) },
};

export const FEATURES: Readonly<Record<string, Feature>> = {
  ...JOB_OPTIONS,
  ...HANDLERS,
  ...QUEUE_SETTINGS,
  ...ADDS,
  ...WORKERS,
  ...OPERATOR,
  ...FAULTS,
};
