/** Runs a program under virtual time, with the current and the released client on one store, and records it. */

import type { Engine } from "../../../src/core/engine/engine.ts";
import { turnReply } from "../../../src/features/command/turn-call.ts";
import { QueueCore } from "../../../src/features/queue/queue.ts";
import type { WorkerJob } from "../../../src/features/worker/attempt/worker-job.ts";
import { WorkerCore } from "../../../src/features/worker/worker.ts";
import { checkInvariants } from "../../../src/integrations/testing/invariants.ts";
import { createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import type { Verb } from "../../../src/protocol/verbs.generated.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { TURN_ARG } from "../../../src/transition/positions.generated.ts";
import { TRANSITIONS } from "../../../src/transition/transitions.generated.ts";
import type { Build } from "../../servers/upgrade/release.ts";
import { RemoteEngine } from "../../support/worlds/remote-engine.ts";
import { hasLongWindow } from "../guarantees/watch-turns.ts";
import type { Action, Program, Version } from "./program.ts";

const QUEUE = "q";
const LEASE_MS = 2000;
const PAUSE_MS = 30;

/** Longer than the start window, so that prefetched jobs are requeued. */
const HANG_MS = 40;

/** Covers an expired lease, and a lane that runs its jobs one by one. */
const RUN_MS_MAX = 30_000;

export const LIMIT = 2;

/** One call of a handler. Its job is a position in the program's jobs, or the name of a new lane. */
export interface Run {
  readonly job: number | string;
  readonly lane: string;
  readonly startedAt: number;
  endedAt?: number;
  acknowledgedAt?: number;
}

export interface History {
  readonly runs: Run[];
  /** When each action had resolved, and for a pause, when its lane was resumed. */
  readonly actions: (Action & { readonly doneAt: number; readonly resumedAt?: number })[];
  /** The jobs that the worker had claimed and not acknowledged when it crashed. */
  readonly orphans: Set<number | string>;
  /** How many jobs the workers of each version have prefetched from lanes, and how many with a long window. */
  readonly prefetched: Record<Version | "long", number>;
  readonly violations: unknown[];
}

function load<Exports>(release: Build, path: string): Exports {
  return release.load(`./dist/${path}.js`) as Exports;
}

/** Returns a store, and a view of it whose calls run the released transitions. */
function sharedStore(ports: ReturnType<typeof createTestPorts>, release: Build) {
  const released = load<{ TRANSITIONS: typeof TRANSITIONS }>(release, "transition/transitions.generated").TRANSITIONS;
  let inUse = TRANSITIONS;
  const entries = (Object.keys(TRANSITIONS) as Verb[]).map((verb) => [
    verb,
    (...call: Parameters<typeof TRANSITIONS.TURN>) => inUse[verb](...call),
  ]);
  const store = new EmbeddedEngine({ ports, transitions: Object.fromEntries(entries) as typeof TRANSITIONS });
  const act: Engine["act"] = (command, keys, args) => {
    inUse = released;
    const reply = store.act(command, keys, args);
    inUse = TRANSITIONS;
    return reply;
  };
  const memberOf = (name: string | symbol): unknown => {
    const member: unknown = Reflect.get(store, name);
    return typeof member === "function" ? member.bind(store) : member;
  };
  return { store, releasedStore: new Proxy(store, { get: (_, name) => (name === "act" ? act : memberOf(name)) }) };
}

/** Calls `onReply` with the number of jobs in lanes that each `TURN` has claimed beyond its free slots. */
function countPrefetched(engine: RemoteEngine, onReply: (count: number, isLong: boolean) => void): void {
  const act = engine.act.bind(engine);
  engine.act = async (command, keys, args) => {
    const reply = await act(command, keys, args);
    const jobs = command === "TURN" ? turnReply(reply).jobs.slice(Number(args[TURN_ARG.want])) : [];
    onReply(jobs.filter(({ lane }) => lane !== "").length, hasLongWindow(args));
    return reply;
  };
}

/** `prefetch` is the workers' option. */
export async function play(program: Program, release: Build, prefetch?: number): Promise<History> {
  const ports = createTestPorts({ seed: program.seed });
  const { clock } = ports;
  const { store, releasedStore } = sharedStore(ports, release);
  const prefetched = { current: 0, released: 0, served: 0, long: 0 };
  const history: History = { runs: [], actions: [], orphans: new Set(), prefetched, violations: [] };
  const startedAt = clock.now();
  const now = () => clock.now() - startedAt;
  const pause = (ms: number) => new Promise<void>((resolve) => void clock.after(ms, resolve));
  const leaseOf = <Kind extends Engine>(engine: Kind) => ({ engine, release: async () => {} });
  const remote = (version: Version) => new RemoteEngine(ports, version === "released" ? releasedStore : store);
  const ReleasedWorker = load<{ WorkerCore: typeof WorkerCore }>(release, "features/worker/worker").WorkerCore;
  const ReleasedQueue = load<{ QueueCore: typeof QueueCore }>(release, "features/queue/queue").QueueCore;
  // In its workers' process, a pause waits for nothing, and relies on its message alone.
  const isLocal = program.latencyMs === 0 && !program.losesMessages;
  const queue = new QueueCore(QUEUE, leaseOf(isLocal ? store : remote("current")));
  const releasedQueue = new ReleasedQueue(QUEUE, leaseOf(remote("released")));
  const hangMs = program.pace * HANG_MS;
  let hangsUntil = 0;

  const startWorker = (version: Version): { engine: RemoteEngine; worker: WorkerCore } => {
    const engine = Object.assign(remote(version), {
      latencyMs: program.latencyMs,
      losesMessages: program.losesMessages,
    });
    countPrefetched(engine, (count, isLong) => {
      prefetched[version] += count;
      if (isLong) prefetched.long += count;
    });
    const runs = new Map<string, Run>();
    const handler = async ({ id, data, lane = "" }: WorkerJob) => {
      if (engine.state === "closed") return await new Promise(() => {});
      const run: Run = { job: data as Run["job"], lane, startedAt: now() };
      runs.set(id, run);
      history.runs.push(run);
      await pause(program.jobs[Number(data)]?.ms ?? 1);
      if (now() < hangsUntil) await pause(hangsUntil - now() + (Number(data) % hangMs || 0));
      run.endedAt = now();
    };
    const options = { concurrency: program.slots, lease: LEASE_MS, attempts: 1, ...(prefetch === 0 && { prefetch }) };
    const worker = new (version === "current" ? WorkerCore : ReleasedWorker)(QUEUE, handler, leaseOf(engine), options);
    worker.on("completed", ({ id }) => Object.assign(runs.get(id) ?? {}, { acknowledgedAt: now() }));
    return { engine, worker };
  };
  const crash = async () => {
    const { engine, worker } = first;
    if (engine.state === "closed") return;
    engine.setState("closed");
    // Its last call may still be on its way.
    await pause(program.latencyMs);
    for (const job of await queue.getJobs("active", 0, 999))
      if (job.owner === worker.id) history.orphans.add(job.data as Run["job"]);
    fleet.push(startWorker("current"));
  };
  const acts: Record<Action["kind"], (lane: string) => Promise<unknown>> = {
    pause: (lane) => queue.lane(lane).pause(),
    drain: (lane) => queue.lane(lane).drain(),
    "drain queue": () => queue.drain({ lanes: false }),
    "released drain": () => releasedQueue.drain({ lanes: false }),
    limit: (lane) => queue.lane(lane).limit(LIMIT),
    order: (lane) => queue.lane(lane).ordered(true),
    rate: (lane) => queue.lane(lane).rate({ max: 100, duration: 1000 }),
    "default limit": () => queue.setLimits({ lanes: { concurrency: LIMIT } }),
    crash,
    hang: async () => (hangsUntil = now() + hangMs),
    "new lane": (lane) => queue.add("job", `new-${lane}`, { lane: `new-${lane}` }),
  };
  const perform = async (action: Action) => {
    await pause(action.atMs);
    await acts[action.kind](action.lane);
    const done = { ...action, doneAt: now() };
    if (action.kind !== "pause") return void history.actions.push(done);
    await pause(program.pace * PAUSE_MS);
    history.actions.push({ ...done, resumedAt: now() });
    await queue.lane(action.lane).resume();
  };

  for (const [lane, weight] of Object.entries(program.weights)) if (weight > 1) await queue.lane(lane).weight(weight);
  await queue.addBulk(program.jobs.map(({ lane }, data) => ({ name: "job", data, opts: lane === "" ? {} : { lane } })));
  const first = startWorker("current");
  const fleet = [first, startWorker(program.secondWorker)];
  await Promise.all([...program.actions.map(perform), clock.advance(program.pace * RUN_MS_MAX)]);
  history.violations.push(...(await checkInvariants(store, QUEUE)));
  const { pending, active, dead } = await queue.getJobCounts();
  if (pending + active + dead > 0) history.violations.push({ left: { pending, active, dead } });
  const closing = [...fleet.map(({ worker }) => worker.close({ timeout: 0 })), queue.close(), releasedQueue.close()];
  await Promise.all([...closing, clock.advance(RUN_MS_MAX)]);
  await store.close();
  return history;
}
