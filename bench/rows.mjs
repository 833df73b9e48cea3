/** The rows of the benchmark: each names a workload, its size and the columns that run it. */

/** Concurrent adds, where a row does not set a number. */
export const IN_FLIGHT = 200;

/** Jobs per bulk add. */
export const BULK = 1000;

/** Share of a run that is done before the clock starts. */
export const WARM_UP = 0.2;

/** The name of every job; all queues with names store it. */
export const JOB_NAME = "welcome";

/** 52 bytes as JSON. */
export const PAYLOAD = Object.freeze({ to: "ada@example.com", locale: "en", campaign: 18 });

const SERVERS = ["lua", "native"];
const WITH_BULLMQ = [...SERVERS, "bullmq"];
const ENGINES = ["embedded", "serve"];
const OTHERS = [...ENGINES, "bee-queue"];
const ON_DISK = ["file", "file-always", "aof", "aof-always"];

const SINGLE = { jobs: 2000 };
const BACKLOG = { isBacklog: true, jobs: 3000 };
const SLOW = { ...BACKLOG, handlerMs: 200 };
const FEW_SLOTS = { name: "slow-20", title: "backlog, 200 ms handlers, 20 slots", ...SLOW, jobs: 1000 };

const JOBS = { unit: "jobs/s", isMoreBetter: true };
const MICROS = { unit: "µs", isMoreBetter: false };
const TIME = { unit: "ms", isMoreBetter: false };

/**
 * @typedef {object} Row
 * @property {string} name
 * @property {string} title
 * @property {boolean} [isDefault] Runs when no row is named. These are the published rows.
 * @property {string} work A function in work/.
 * @property {string} [setup] A function in work/ that runs first, in another process.
 * @property {readonly string[]} columns The columns that run by default.
 * @property {readonly string[]} [extraColumns] The columns that run on request.
 * @property {string} unit
 * @property {boolean} isMoreBetter
 * @property {object} full The workload's parameters.
 * @property {object} [quick] The parameters that `--quick` overrides.
 * @property {number} [rounds] Overrides `--rounds`.
 * @property {boolean} [isPinned] Pins client and server to one core each, because placement would dominate the result.
 * @property {boolean} [isIdle] Mostly sleeps, so its columns run concurrently.
 * @property {boolean} [countsTraffic] Adds the server's command and byte counts to the figures.
 * @property {number} [delayMs] Network delay added to each round trip.
 */

/** @type {readonly Row[]} */
export const ROWS = [
  ...[
    ...[
      { name: "single", title: "single adds", ...SINGLE },
      { name: "single-kept", title: "single adds, results kept, listener", ...SINGLE, isKept: true },
      { name: "backlog", title: "backlog", ...BACKLOG },
      { name: "backlog-kept", title: "backlog, results kept, listener", ...BACKLOG, isKept: true },
      { name: "backlog-limited", title: "backlog, rate limit not reached", ...BACKLOG, isLimited: true },
      { name: "backlog-lanes", title: "backlog in 100 lanes (BullMQ: no lanes)", ...BACKLOG, tenants: 100 },
      FEW_SLOTS,
      { name: "single-defined", title: "single adds, defined job (BullMQ: plain)", ...SINGLE, isDefined: true },
      { name: "backlog-defined", title: "backlog, defined job (BullMQ: plain)", ...BACKLOG, isDefined: true },
      ...[
        { name: "slow-200", title: "backlog, 200 ms handlers, 200 slots", ...SLOW, concurrency: 200 },
        FEW_SLOTS,
        { name: "tenant-limits", title: "backlog, a limit for each tenant", ...BACKLOG, hasTenantLimits: true },
        { name: "single-10", title: "single adds, 10 workers", ...SINGLE, workers: 10 },
      ].map((row) => ({
        ...row,
        name: `${row.name}-defined`,
        title: `${row.title}, defined job (BullMQ: plain)`,
        isDefined: true,
      })),
    ].map((row) => ({ ...row, work: "deployed" })),
    { name: "workers-40", title: "single adds, 40 workers", workers: 40 },
    { name: "queues-10", title: "single adds, 40 workers on 10 queues", workers: 40, queues: 10 },
    { name: "lanes-100", title: "backlog in 100 ordered lanes", lanes: 100, isBacklog: true, jobs: 2000 },
    { name: "lanes-1000", title: "backlog in 1,000 ordered lanes", lanes: 1000, isBacklog: true, jobs: 2000 },
  ].map(({ name, title, work = "ordinary", ...counts }) => ({
    name: `ordinary-${name}`,
    title: `ordinary: ${title}`,
    work,
    columns: ["lua", "native", "lanes" in counts ? "groupmq" : "bullmq"],
    extraColumns: "isKept" in counts || "isBacklog" in counts || "isDefined" in counts ? [] : ["bee-queue"],
    isDefault: true,
    ...MICROS,
    full: { jobs: 600, ...counts },
    quick: { jobs: 100 },
  })),
  {
    name: "network-1ms",
    title: "peak: process, concurrency 10, 1 ms round trip",
    work: "work",
    columns: WITH_BULLMQ,
    isDefault: true,
    ...JOBS,
    full: { concurrency: 10, jobs: 15_000 },
    quick: { jobs: 1000 },
    delayMs: 1,
  },
  ...[1, 50, 200, 1000].map((concurrency) => ({
    name: `add-${concurrency}`,
    title: `peak: add, ${concurrency} at a time`,
    work: "add",
    columns: WITH_BULLMQ,
    extraColumns: [...OTHERS, ...ON_DISK],
    isDefault: concurrency === 1,
    ...JOBS,
    full: { concurrency, jobs: concurrency === 1 ? 20_000 : 100_000 },
    quick: { jobs: concurrency === 1 ? 2000 : 10_000 },
    isPinned: concurrency === 1,
  })),
  {
    name: "bulk-1000",
    title: "peak: add in bulks of 1,000",
    work: "bulk",
    columns: WITH_BULLMQ,
    extraColumns: [...OTHERS, "file", "aof"],
    isDefault: true,
    ...JOBS,
    full: { jobs: 100_000 },
    quick: { jobs: 10_000 },
  },
  {
    name: "enqueue",
    title: "peak: raw ENQUEUE commands, 200 at a time",
    work: "enqueue",
    columns: SERVERS,
    extraColumns: ENGINES,
    ...JOBS,
    full: { concurrency: IN_FLIGHT, jobs: 100_000 },
    quick: { jobs: 10_000 },
  },
  ...[1, 10, 100, 1000].map((concurrency) => ({
    name: `process-${concurrency}`,
    title: `peak: process, concurrency ${concurrency}`,
    work: "work",
    columns: WITH_BULLMQ,
    extraColumns: [...OTHERS, ...ON_DISK],
    isDefault: concurrency === 100,
    ...JOBS,
    full: { concurrency, jobs: concurrency === 1 ? 20_000 : 80_000 },
    quick: { jobs: concurrency === 1 ? 3000 : 10_000 },
    isPinned: concurrency === 1,
  })),
  {
    name: "process-kept",
    title: "peak: process, concurrency 100, results kept",
    work: "work",
    columns: WITH_BULLMQ,
    extraColumns: ENGINES,
    isDefault: true,
    ...JOBS,
    full: { concurrency: 100, jobs: 80_000, isKept: true },
    quick: { jobs: 10_000 },
  },
  ...[1, 100, 10_000].map((lanes) => ({
    name: `lanes-${lanes}`,
    title: `peak: process, concurrency 100, ${lanes === 1 ? "1 lane" : `${lanes.toLocaleString("en-US")} lanes`}`,
    work: "work",
    columns: SERVERS,
    extraColumns: ENGINES,
    ...JOBS,
    full: { concurrency: 100, jobs: 80_000, lanes },
    quick: { jobs: 10_000 },
  })),
  {
    name: "delayed",
    title: "how late delayed jobs start",
    work: "delayed",
    columns: WITH_BULLMQ,
    extraColumns: OTHERS,
    ...TIME,
    full: { jobs: 10_000, durationMs: 10_000 },
    quick: { jobs: 1000, durationMs: 1000 },
  },
  {
    name: "latency",
    title: "start latency at 250 jobs/s and at 10 to 90% of peak load",
    work: "latency",
    columns: WITH_BULLMQ,
    extraColumns: [...OTHERS, "file", "file-always"],
    ...TIME,
    full: { jobs: 20_000, equalMs: 4000, shareMs: 1000 },
    quick: { jobs: 5000, equalMs: 500, shareMs: 500 },
  },
  {
    name: "retries",
    title: "retry storm: 30% of jobs fail once, concurrency 100",
    work: "retries",
    columns: WITH_BULLMQ,
    extraColumns: OTHERS,
    ...JOBS,
    full: { concurrency: 100, jobs: 50_000 },
    quick: { jobs: 5000 },
  },
  {
    name: "flows",
    title: "add and complete flows with 10 children",
    work: "flows",
    columns: WITH_BULLMQ,
    extraColumns: ENGINES,
    unit: "flows/s",
    isMoreBetter: true,
    full: { jobs: 3000, children: 10 },
    quick: { jobs: 300 },
  },
  {
    name: "outage",
    title: "time to resume work after an outage",
    work: "outage",
    columns: WITH_BULLMQ,
    extraColumns: ["bee-queue"],
    ...TIME,
    full: { stillMs: 3000, awayMs: 20_000 },
    quick: { stillMs: 500, awayMs: 2000 },
    isIdle: true,
  },
  {
    name: "recovery",
    title: "worker reaction times with a 1 s lease and heartbeat",
    work: "recovery",
    columns: SERVERS,
    ...TIME,
    full: { leaseMs: 1000, heartbeatInterval: 1000 },
  },
  {
    name: "reopen",
    title: "open a file store that holds a million jobs",
    setup: "fillStore",
    work: "reopen",
    columns: ["file"],
    ...TIME,
    full: { jobs: 1_000_000 },
    quick: { jobs: 10_000 },
  },
  {
    name: "commands",
    title: "server time per command, by batch size",
    work: "commands",
    columns: SERVERS,
    extraColumns: ["embedded"],
    ...MICROS,
    full: { passes: 10 },
    quick: { passes: 1 },
  },
  {
    name: "blocking-claim",
    title: "waking an idle worker, single adds",
    work: "blockingClaim",
    columns: ["native"],
    ...MICROS,
    full: { jobs: 500 },
    quick: { jobs: 50 },
    isPinned: true,
  },
  {
    name: "stall",
    title: "longest server stall during admin calls on a large queue",
    work: "stall",
    columns: WITH_BULLMQ,
    extraColumns: ["embedded", "bee-queue"],
    ...TIME,
    full: { jobs: 200_000 },
    quick: { jobs: 10_000 },
  },
  {
    name: "memory",
    title: "memory per waiting job, by payload size",
    work: "memory",
    columns: WITH_BULLMQ,
    extraColumns: OTHERS,
    isDefault: true,
    unit: "bytes",
    isMoreBetter: false,
    full: { jobs: 50_000, sizes: [40, 100, 1024, 10_240] },
    quick: { jobs: 2000 },
  },
  {
    name: "memory-retries",
    title: "memory per waiting job of 40 B, with retries and removal",
    work: "memoryWithRetries",
    columns: WITH_BULLMQ,
    isDefault: true,
    unit: "bytes",
    isMoreBetter: false,
    full: { jobs: 50_000 },
    quick: { jobs: 2000 },
    rounds: 1,
  },
  {
    name: "depth",
    title: "server time per job and per command, by backlog size",
    work: "depth",
    columns: WITH_BULLMQ,
    extraColumns: OTHERS,
    ...MICROS,
    full: { depths: [1000, 10_000, 100_000, 1_000_000], passes: 5 },
    quick: { depths: [1000, 10_000], passes: 1 },
  },
  {
    name: "fairness",
    title: "deviation from fair shares for lanes weighted 1, 2, 4 and 8",
    work: "fairness",
    columns: SERVERS,
    extraColumns: ENGINES,
    unit: "%",
    isMoreBetter: false,
    full: { jobs: 15_000, concurrency: 10 },
    quick: { jobs: 6000 },
  },
];
