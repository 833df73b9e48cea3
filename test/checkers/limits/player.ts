/** Runs a program against the public API of a build under virtual time, and records its history. */

import type * as Api from "../../../src/index.ts";
import { SILENT } from "../../support/silent-logger.ts";
import { playOn, type Stage } from "../runner/stage.ts";
import type { Target } from "../runner/target.ts";
import type { Happening, History } from "./history.ts";
import {
  type Action,
  type Add,
  callsOf,
  GRACE_MS,
  LEASE_MS,
  type Need,
  ORDERED_LANE,
  type Program,
  raised,
  type Work,
} from "./program.ts";

/** A program ends this long after its last step, with or without unfinished jobs. */
const PATIENCE_MS = 400_000;

/** It ends earlier if it has made this many calls, because its jobs are then in a loop. */
const CALLS_MAX = 600;

const LATEST = {
  debounce: { debounce: { id: "document", wait: 200 } },
  keepLast: { deduplication: { id: "document", replace: true } },
};

interface Data {
  readonly job: string;
  readonly work: Work;
}

/** The workers and limiters of one deploy. */
interface Fleet {
  readonly limiters: Readonly<Record<string, Api.Limiter>>;
  readonly workers: readonly Api.Worker<Data>[];
}

export function play(program: Program, target: Target): Promise<History> {
  return playOn(target, program, (stage: Stage<Happening>) => new Player(program, stage).play());
}

class Player {
  readonly #program: Program;
  readonly #stage: Stage<Happening>;
  readonly #startAt: number;
  readonly #connected: { connection: Api.Engine; logger: Api.Logger };
  readonly #queues = new Map<string, Api.Queue<Data>>();
  readonly #jobs = new Map<string, { queue: Api.Queue<Data>; id: string }>();
  readonly #closings: Promise<unknown>[] = [];
  #fleet: Fleet = { limiters: {}, workers: [] };
  #factor = 1;
  #runs = 0;
  #calls = 0;

  constructor(program: Program, stage: Stage<Happening>) {
    this.#program = program;
    this.#stage = stage;
    this.#startAt = stage.now();
    this.#connected = { connection: stage.engine, logger: SILENT };
  }

  async play(): Promise<History> {
    const { workers, laneCap, steps } = this.#program;
    for (const name of Object.keys(workers)) {
      const queue = new this.#stage.api.Queue<Data>(name, this.#connected);
      await queue.lane(ORDERED_LANE).ordered(true);
      if (laneCap !== undefined) await queue.setLimits({ lanes: { maxWaiting: laneCap } });
      this.#queues.set(name, queue);
    }
    this.#deploy();
    for (const step of steps) {
      await this.#sleep(step.at - this.#now());
      await this.#act(step);
    }
    const end = this.#now() + PATIENCE_MS;
    while (this.#now() < end && this.#calls < CALLS_MAX && (await this.#hasJobs())) await this.#sleep(1000);
    // What happens during the shutdown is not judged.
    const history = this.#stage.events.map((event) => ({ ...event, at: event.at - this.#startAt }));
    this.#retire();
    await Promise.all([...this.#closings, ...[...this.#queues.values()].map((queue) => queue.close())]);
    return history;
  }

  async #act(action: Action): Promise<void> {
    if (action.do === "add") return await this.#add(action);
    if (action.do === "deploy") {
      this.#factor = Math.max(this.#factor, action.factor);
      this.#retire();
      this.#deploy();
      return this.#stage.record({ type: "deployed", factor: this.#factor });
    }
    if (action.do === "pause") {
      await this.#fleet.limiters[action.limiter]!.pauseFor(action.ms);
      return this.#stage.record({ type: "paused", limiter: action.limiter, ms: action.ms });
    }
    const added = this.#jobs.get(action.job);
    if (added === undefined) return;
    const outcome = await added.queue[action.do](added.id);
    if (outcome !== "gone" && outcome !== "locked") this.#stage.record({ type: "withdrawn", job: action.job });
  }

  async #add({ name, count, queue: queueName, lane, priority, latest, work }: Add): Promise<void> {
    const queue = this.#queues.get(queueName)!;
    // One attempt and a tight timeout, so that a wait that uses either kills the job.
    const limits = { attempts: 1, timeout: callsOf(work) * work.callMs + (work.setupMs ?? 0) + GRACE_MS };
    for (let at = 0; at < count; at++) {
      const job = `${name}-${at}`;
      try {
        const { id } = await queue.add(
          "call",
          { job, work },
          { lane, priority, ...limits, ...(latest && LATEST[latest]) },
        );
        this.#jobs.set(job, { queue, id });
        this.#stage.record({ type: "added", job });
      } catch (error) {
        if ((error as { code?: string }).code !== "backlog_full") throw error;
        this.#stage.record({ type: "refused", job });
      }
    }
  }

  #deploy(): void {
    const { Limiter, Worker } = this.#stage.api;
    const limiters = Object.fromEntries(
      Object.entries(this.#program.limiters).map(([name, limits]) => {
        const { rate, ...more } = raised(limits, this.#factor);
        const withUnit = rate && { rate: { ...rate, duration: `${rate.duration}ms` as const } };
        return [name, new Limiter(name, { ...more, ...withUnit, lease: `${LEASE_MS}ms`, ...this.#connected })];
      }),
    );
    const workers = Object.entries(this.#program.workers).map(([queue, concurrency]) => {
      const options = { concurrency, stopGrace: GRACE_MS, ...this.#connected };
      const worker = new Worker<Data>(queue, ({ data }, context) => this.#handle(data, context, limiters), options);
      worker.on("completed", ({ data }) => this.#stage.record({ type: "completed", job: data.job }));
      // Every failure is final, because jobs have one attempt.
      worker.on("failed", ({ data }) => this.#stage.record({ type: "dead", job: data.job }));
      return worker;
    });
    this.#fleet = { limiters, workers };
  }

  /** Starts a graceful shutdown of the current fleet. */
  #retire(): void {
    const { limiters, workers } = this.#fleet;
    const closed = Promise.all(workers.map((worker) => worker.close({ timeout: 2000 })));
    this.#closings.push(closed.then(() => Promise.all(Object.values(limiters).map((limiter) => limiter.close()))));
  }

  async #handle({ job, work }: Data, context: Api.Context, limiters: Fleet["limiters"]): Promise<void> {
    const run = ++this.#runs;
    // What a run holds must end, also if it is suspended or hangs and so runs no `finally` block.
    const stop: Happening = { type: "stop", job, run };
    const open = new Set<Happening>([stop]);
    const end = (): void => {
      for (const happening of [...open].toReversed()) if (open.delete(happening)) this.#stage.record(happening);
    };
    // A step without a permit suspends its job.
    const suspend = (error: unknown): never => {
      end();
      throw error;
    };
    const call = async (): Promise<void> => {
      this.#calls += 1;
      this.#stage.record({ type: "call", job, run });
      if (!work.hangs) return await this.#sleep(work.callMs);
      await new Promise((resolve) => context.signal.addEventListener("abort", resolve));
      // Each event is recorded just before it happens, so that it precedes the next start or permit.
      if ((context.signal.reason as { code: string }).code !== "closing") await this.#sleep(GRACE_MS - 1);
      if (open.delete(stop)) this.#stage.record(stop);
      if (work.hangs === "for a while") return await this.#sleep(LEASE_MS / 2);
      await this.#sleep(LEASE_MS - 1);
      await new Promise(end);
    };
    const limited = async (needs: readonly Need[], action: () => Promise<void>): Promise<void> => {
      const release: Happening = { type: "release", job, run, needs };
      const permitted = async (): Promise<void> => {
        this.#stage.record({ type: "permit", job, run, needs });
        open.add(release);
        try {
          await action();
        } finally {
          if (open.delete(release)) this.#stage.record(release);
        }
      };
      const parts = needs.map((need) => ({ ...need, limiter: limiters[need.limiter]! }));
      const { limiter, ...options } = parts[0]!;
      this.#stage.record({ type: "ask", job, run, needs });
      if (parts.length > 1) await this.#stage.api.Limiter.runAll(context, parts, permitted);
      else await limiter.run(context, permitted, options);
    };
    const { needs, how } = work;
    const tasks =
      how === "in turn"
        ? needs.map((need) => () => limited([need], call))
        : [() => (how === "together" ? limited(needs, call) : limited([needs[0]!], () => limited([needs[1]!], call)))];
    this.#stage.record({ type: "start", job, run });
    try {
      if (work.setupMs !== undefined) await this.#sleep(work.setupMs);
      for (const [at, task] of (needs.length === 0 ? [call] : tasks).entries()) {
        await (work.inStep ? context.step.run(`call-${at}`, () => task().catch(suspend)) : task());
      }
    } finally {
      end();
    }
  }

  async #hasJobs(): Promise<boolean> {
    for (const queue of this.#queues.values()) {
      const { pending, active, scheduled } = await queue.getJobCounts();
      if (pending + active + scheduled > 0) return true;
    }
    return false;
  }

  #now(): number {
    return this.#stage.now() - this.#startAt;
  }

  async #sleep(ms: number): Promise<void> {
    if (ms > 0) await this.#stage.sleep(ms);
  }
}
