/**
 * Runs a backlog of slow jobs while its pace changes. Those with a `jobId`, or that a caller, a watcher or a parent
 * waits for, get no long window, and no window may leave a slot idle. It needs virtual time.
 */

import type * as Api from "../../../../src/index.ts";
import type { VirtualClock } from "../../../../src/integrations/testing/virtual-clock.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import { applyRules } from "../../runner/checker.ts";
import { Draw } from "../../runner/draw.ts";
import { runnerOf } from "../../runner/runner.ts";
import { playOn, type Stage } from "../../runner/stage.ts";
import type { Target } from "../../runner/target.ts";
import { watchTurns } from "../watch-turns.ts";

const JOBS = 360;
const QUEUE = "q";

/** The caller of a job that is `awaited late` arrives after its claim. */
const KINDS = ["awaited", "watched", "child", "named", "priority", "deadline", "awaited late"] as const;
type Kind = (typeof KINDS)[number] | "plain";

const SETTINGS = ["none", "lanes", "none", "listener", "lanes", "limit", "late listener", "ordered lanes"] as const;
const TROUBLES = ["none", "hang", "quicken", "block", "close"] as const;

/** Longer than a job may wait for its slot. */
const TROUBLE_MS = 600;

function programOf(seed: number) {
  const { int, chance, oneOf } = new Draw(seed, 1);
  const [meanMs, slots] = oneOf([200, 20], [200, 20], [400, 20], [60, 20], [100, 8]);
  const kindOf = (): Kind => (chance(0.12) ? oneOf(...KINDS) : "plain");
  return {
    seed,
    slots,
    setting: SETTINGS[seed % SETTINGS.length],
    trouble: TROUBLES[seed % TROUBLES.length]!,
    /** The trouble and a late listener come with the start of this job. */
    troubledJob: int(200, 260),
    jobs: Array.from({ length: JOBS }, () => ({ kind: kindOf(), ms: int(meanMs / 2, 1.5 * meanMs) })),
  };
}

type Program = ReturnType<typeof programOf>;

interface Run {
  readonly kind: Kind;
  readonly startedAt: number;
  endedAt?: number;
  reportedAt?: number;
  announcedAt?: number;
}

/** The time from the claim of a prefetched job until it started or was handed back. */
interface Hold {
  readonly kind: Kind;
  readonly from: number;
  readonly to: number;
  readonly hasStarted: boolean;
  readonly isLongWindow: boolean;
}

interface History {
  readonly runs: Run[];
  readonly holds: Hold[];
  /** When the event loop was blocked, and when the worker was told to close. */
  blockedAt: number;
  closedAt: number;
}

async function run(program: Program, stage: Stage): Promise<History> {
  const { api, engine, now, sleep } = stage;
  const { setting, trouble, jobs } = program;
  const history: History = { runs: [], holds: [], blockedAt: Number.NaN, closedAt: Number.POSITIVE_INFINITY };
  const common = { connection: engine, logger: SILENT };
  const queue = stage.closing(new api.Queue(QUEUE, common));
  const flows = stage.closing(new api.FlowProducer(common));
  const runs = new Map<string, Run>();
  const listen = () =>
    stage
      .closing(new api.QueueEvents(QUEUE, common))
      .on("active", ({ id }) => sleep(0).then(() => Object.assign(runs.get(id) ?? {}, { announcedAt: now() })))
      .waitUntilReady();
  if (setting === "listener") await listen();
  if (setting === "limit") await queue.setLimits({ rate: { max: 5000, duration: "1s", algorithm: "bucket" } });
  if (setting === "ordered lanes") await queue.setLimits({ lanes: { ordered: true } });

  const kinds = new Map<string, Kind>();
  const waits: Promise<unknown>[] = [];
  const waitFor = (id: string) => waits.push(queue.result(id, { timeout: "1h" }));
  for (const [data, { kind }] of jobs.entries()) {
    const opts = {
      ...(setting.endsWith("lanes") && { lane: `tenant-${data % 60}` }),
      ...(kind === "named" && { jobId: `order-${data}` }),
      ...(kind === "priority" && { priority: 1 }),
      ...(kind === "deadline" && { deadline: "1h" as const }),
    };
    const children = [{ name: "job", queueName: QUEUE, data, opts }];
    const { id } =
      kind === "child"
        ? (await flows.add({ name: "parent", queueName: "parents", data, children })).children[0].job
        : await queue.add("job", data, opts);
    kinds.set(id, kind);
  }
  for (const [id, kind] of kinds) {
    if (kind === "awaited") waitFor(id);
    if (kind === "watched") waits.push(Array.fromAsync(queue.watch(id)));
  }
  await sleep(1);

  const held = new Map<string, Pick<Hold, "from" | "isLongWindow">>();
  const endHold = (id: string, hasStarted: boolean) => {
    const hold = held.get(id);
    if (hold !== undefined) history.holds.push({ ...hold, kind: kinds.get(id), to: now(), hasStarted });
    held.delete(id);
  };
  watchTurns(engine, ({ args, prefetched, isLongWindow }) => {
    for (const arg of args) endHold(arg, false);
    for (const id of prefetched) held.set(id, { from: now(), isLongWindow });
  });

  let [hangsUntil, isQuick] = [0, false];
  const troubles: Record<Program["trouble"], () => unknown> = {
    none: () => {},
    hang: () => (hangsUntil = now() + TROUBLE_MS),
    quicken: () => (isQuick = true),
    block: () => {
      history.blockedAt = now();
      (engine.ports.clock as VirtualClock).shift(TROUBLE_MS);
    },
    close: async () => {
      history.closedAt = now();
      await worker.close();
      startWorker();
    },
  };
  const handler = async ({ id, data }: Api.WorkerJob) => {
    const { kind, ms } = jobs[data as number]!;
    const own: Run = { kind, startedAt: now() };
    endHold(id, true);
    runs.set(id, own);
    if (kind === "awaited late") waitFor(id);
    if (history.runs.push(own) === program.troubledJob) {
      stage.after(1, () => void troubles[trouble]());
      if (setting === "late listener") stage.after(0, () => void listen());
    }
    await sleep(isQuick ? 1 : ms);
    if (now() < hangsUntil) await sleep(hangsUntil - now() + ms);
    own.endedAt = now();
  };
  const startWorker = () =>
    stage
      .closing(new api.Worker(QUEUE, handler, { ...common, concurrency: program.slots }))
      .on("completed", ({ id }) => void Object.assign(runs.get(id), { reportedAt: now() }));
  const worker = startWorker();
  const isOver = () => history.runs.filter(({ reportedAt }) => reportedAt !== undefined).length >= JOBS;
  for (const until = now() + stage.target.patienceMs; !isOver() && now() < until;) await sleep(500);
  if (isOver()) await Promise.all(waits);
  return history;
}

/** Whether a job of this kind may be prefetched with a long window. */
function mayWaitLong({ setting }: Program, kind: Kind): boolean {
  return !/^(?:listener|limit|ordered lanes)$/.test(setting) && /^(?:plain|deadline|awaited late)$/.test(kind);
}

/** The ms between two times, without those in which the event loop was blocked. */
function msBetween({ blockedAt }: History, from: number, to: number): number {
  return to - from - (from <= blockedAt && blockedAt < to ? TROUBLE_MS : 0);
}

const RULES = {
  *eachJobRunsOnce(_: Program, { runs }: History) {
    if (runs.length !== JOBS || runs.some(({ reportedAt }) => reportedAt === undefined)) yield `${runs.length} runs.`;
  },
  *completionsAreReportedInTime(program: Program, history: History) {
    for (const { kind, startedAt, endedAt, reportedAt } of history.runs) {
      const isShort = !mayWaitLong(program, kind) || kind === "deadline";
      const mostMs = program.setting === "ordered lanes" ? 0 : Math.min(isShort ? 5 : 50, (endedAt - startedAt) / 2);
      const ms = msBetween(history, endedAt, reportedAt);
      if (ms > mostMs) yield `A job that is ${kind} was reported after ${ms} ms.`;
    }
  },
  *theLastCompletionWaitsForNone(_: Program, history: History) {
    const { endedAt, reportedAt } = history.runs.reduce((last, one) => (one.endedAt >= last.endedAt ? one : last));
    if (msBetween(history, endedAt, reportedAt) > 5) yield `The last job was reported ${reportedAt - endedAt} ms late.`;
  },
  *startsAreAnnouncedInTime(_: Program, history: History) {
    for (const { startedAt, announcedAt = startedAt } of history.runs)
      if (msBetween(history, startedAt, announcedAt) > 5) yield `A start was ${announcedAt - startedAt} ms old.`;
  },
  /** A blocked event loop excuses a late return, but no late start. */
  *prefetchedJobsStartOrReturnInTime(program: Program, history: History) {
    for (const { kind, from, to, hasStarted } of history.holds) {
      const ms = hasStarted ? to - from : msBetween(history, from, to);
      if (ms > (mayWaitLong(program, kind) ? 155 : 20)) yield `A job that is ${kind} was held for ${ms} ms.`;
    }
  },
  /** Without latency, a backlog fills each slot in the ms in which it frees, until too few ordered lanes are left. */
  *slotsStayBusy({ slots, setting }: Program, { runs, closedAt }: History) {
    const until = Math.min(closedAt, runs.at(setting === "ordered lanes" ? JOBS / 2 : -1).startedAt);
    for (const { endedAt: at } of runs.filter(({ endedAt }) => endedAt < until)) {
      const busy = runs.filter(({ startedAt, endedAt }) => startedAt <= at && at < endedAt).length;
      if (busy !== slots) yield `${busy} of ${slots} slots were busy.`;
    }
  },
};

export const windows = runnerOf({
  generate: programOf,
  play: (program, target: Target) => playOn(target, program, (stage) => run(program, stage)),
  judge: (program, history) => applyRules(RULES, program, history),
  *situations({ setting, trouble }, { holds, runs }) {
    if (!holds.some(({ isLongWindow }) => isLongWindow)) return;
    yield* [setting, trouble];
    if (holds.some(({ isLongWindow, hasStarted }) => isLongWindow && !hasStarted)) yield `handed back after ${trouble}`;
    for (const { kind, endedAt, reportedAt } of runs) {
      if (reportedAt - endedAt === 50) yield `${kind}, 50 ms late`;
      if (reportedAt - endedAt > 5 && trouble !== "block") yield `${kind}, over 5 ms late`;
    }
  },
  programText: (program) => JSON.stringify({ ...program, jobs: undefined }),
  historyText: ({ runs, holds, ...times }) => JSON.stringify({ ...times, runs: runs.length, holds: holds.length }),
});
