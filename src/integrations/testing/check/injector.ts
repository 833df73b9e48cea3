/** Records the points that a trial passes, and injects the faults of its plan there. */

import { runInCleanContext } from "../../../core/engine/context-ports.ts";
import { borrowed } from "../../../core/support/engine-lease.ts";
import { QueueCore } from "../../../features/queue/queue.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import type { WorldEngine } from "../world-engine.ts";
import type { Activity, Frame, SeenJob } from "./activity.ts";
import { type Fault, type FaultKind, faultAt, type Point, storyName } from "./fault-plan.ts";
import type { Recovery } from "./recovery.ts";
import type { Story } from "./story.ts";
import { never, type WorkerProcess } from "./worker-process.ts";

/** How the message of every injected error begins. */
export const INJECTED = "Injected by checkFaults";

/** A defined job's default attempts outlast the short outage. Only a workflow promises to outlast the long one. */
const OUTAGE = { job: { ms: 600_000, text: "10 minutes" }, workflow: { ms: 10_800_000, text: "3 hours" } };
const SLOW_MS = 3000;
const DEPLOY_MS = 5000;

/** How long a claimed job can prolong a recovery. A replay that differs is blocked only after some seconds. */
const CLAIMED_MS_MAX = 300_000;

/** The points of one run. Retries and replays multiply those of a run without faults. */
const POINTS_MAX = { clean: 1000, faulty: 50_000 };

/** What the parts of one trial share. */
export interface TrialParts {
  readonly plan: readonly string[];
  readonly patienceMs: number;
  readonly engine: WorldEngine;
  readonly activity: Activity;
  readonly recovery: Recovery;
  readonly story: Story;
  readonly fail: (error: unknown) => void;
}

/** A point while the run is there. */
export interface Visit {
  readonly frame: Frame;
  readonly point: Point;
  readonly label: string;
}

export class Injector {
  readonly points: Point[] = [];
  readonly struck: Fault[] = [];
  readonly #parts: TrialParts;
  readonly #visits = new Map<string, number>();
  readonly #downUntil = new Map<string, number>();

  constructor(parts: TrialParts) {
    this.#parts = parts;
  }

  has(kind: FaultKind): boolean {
    return this.struck.some((fault) => fault.kind === kind);
  }

  visit(frame: Frame, { place, label }: Pick<Frame, "place" | "label">): Visit {
    const count = (this.#visits.get(place) ?? 0) + 1;
    const point: Point = {
      place,
      id: count === 1 ? place : `${place}#${count}`,
      owner: frame.owner,
      chances: new Map(),
    };
    this.#visits.set(place, count);
    const max = POINTS_MAX[this.struck.length === 0 ? "clean" : "faulty"];
    if (this.points.push(point) > max) {
      const advice = "Use about three items in each loop, and leave retries to the queue.";
      this.#parts.fail(
        new EchoMQError("uncheckable", `The scenario runs more than ${max} jobs, steps and calls. ${advice}`),
      );
      // Only a crash stops an endless loop.
      if (frame.host.canRestart) frame.host.restart("crash", never());
    }
    return { frame, point, label };
  }

  /** Notes that this fault can strike here, and returns whether it does. */
  strikes(kind: FaultKind, { point }: Visit, text: string): boolean {
    const fault = faultAt(kind, point);
    point.chances.set(kind, this.struck.length);
    if (this.#parts.plan[this.struck.length] !== fault.name) return false;
    this.struck.push(fault);
    this.#parts.story.add(text, "!");
    return true;
  }

  /** Returns the delay to wait for, if the call is slow. */
  slow(visit: Visit): Promise<void> | undefined {
    if (!this.strikes("slow", visit, `${visit.label} takes 3 seconds`)) return undefined;
    return this.#parts.recovery.delay(SLOW_MS);
  }

  /** Throws if the call fails before it has an effect. */
  beforeEffect(visit: Visit, service: string): void {
    const { frame, label } = visit;
    const now = this.#parts.engine.ports.clock.now();
    if (now >= (this.#downUntil.get(service) ?? 0)) {
      const { ms, text } = OUTAGE[frame.job.isWorkflow ? "workflow" : "job"];
      if (this.strikes("outage", visit, `${service} is down for ${text}`)) this.#downUntil.set(service, now + ms);
      else if (!this.strikes("error", visit, `${label} throws before it has any effect`)) return;
    }
    throw this.#error(frame, "the service is unavailable");
  }

  /** Throws if the caller does not learn of the effect. */
  afterEffect(visit: Visit): void {
    const { frame, label } = visit;
    const crash = `the worker crashes after ${label}, before that is recorded`;
    if (frame.host.canRestart && this.strikes("crash", visit, crash)) this.#crash(frame.host);
    this.assertAlive(frame);
    if (!this.strikes("lost-reply", visit, `${label} has its effect, but the reply is lost`)) return;
    throw this.#error(frame, "the reply was lost");
  }

  /** Injects the faults that strike as a step's function ends. */
  async afterStep(visit: Visit): Promise<void> {
    const { frame, label } = visit;
    if (frame.host.canRestart && this.strikes("replay", visit, `a deploy restarts the worker after ${label}`)) {
      frame.host.restart(
        "deploy",
        runInCleanContext(() => this.#parts.recovery.delay(DEPLOY_MS)),
      );
      this.#awaitClaimedJobs();
    }
    if (this.strikes("cancel", visit, `the workflow is cancelled during ${label}`)) {
      await runInCleanContext(() => this.#cancel(frame.job));
    }
  }

  /** A crashed function cannot be stopped. Throwing unwinds it, which ends its transactions as a real crash would. */
  assertAlive(frame: Frame): void {
    if (frame.host.isDead) throw this.#error(frame, "the worker has crashed");
  }

  /** Keeps time moving until this function has run again, or no longer will. */
  awaitRetry(frame: Frame): void {
    const { activity, recovery } = this.#parts;
    const { job, step, kind, owner } = frame;
    recovery.continueWhile(async () => {
      if (activity.latest.get(owner) !== frame || (await this.isFinished(job))) {
        this.#awaitClaimedJobs();
        return false;
      }
      const steps = step === undefined || kind === "undo" ? "gone" : await this.#inspector(job.queue).getSteps(job.id);
      return steps === "gone" || !steps.some(({ name, state }) => name === step && state !== "waiting");
    });
  }

  async isFinished({ queue, id }: Pick<SeenJob, "queue" | "id">): Promise<boolean> {
    return ["completed", "dead", "absent"].includes(await this.#parts.engine.book.stateOf(queue, id));
  }

  async waitsForPermit({ queue, id }: Pick<SeenJob, "queue" | "id">): Promise<boolean> {
    return (await this.#inspector(queue).explain(id)).reasons.some(({ kind }) => kind === "limiter");
  }

  async parentOf({ queue, id }: Pick<SeenJob, "queue" | "id">): Promise<Pick<SeenJob, "queue" | "id"> | undefined> {
    const parent = (await this.#inspector(queue).getJob(id))?.parent;
    return parent === undefined ? undefined : { id: parent.id, queue: parent.queueName ?? queue };
  }

  #error(frame: Frame, text: string): Error {
    frame.isHit = true;
    return Object.assign(new Error(`${INJECTED} (${storyName(this.#parts.plan)}): ${text}`), { code: "ECONNRESET" });
  }

  #crash(host: WorkerProcess): void {
    const { engine, recovery } = this.#parts;
    host.restart("crash");
    recovery.continueWhile(async () => {
      if ((await engine.book.heldJobs()).some(({ id, token }) => host.claims.get(id) === token)) return true;
      this.#awaitClaimedJobs();
      return false;
    });
  }

  /** Keeps time moving while a job is claimed, or waits for a rate limit or a free worker. */
  #awaitClaimedJobs(): void {
    const { engine, recovery, activity } = this.#parts;
    const { clock } = engine.ports;
    const until = clock.now() + CLAIMED_MS_MAX;
    recovery.continueWhile(async () => {
      const jobs = (await engine.book.added()).filter(({ queue }) =>
        activity.hosts.some((host) => host.queue === queue),
      );
      const states = await Promise.all(jobs.map(({ queue, id }) => engine.book.stateOf(queue, id)));
      return clock.now() < until && states.some((state) => state === "active" || state === "pending");
    });
  }

  /** Cancels the outermost workflow, as a user would. */
  async #cancel({ id, queue }: Pick<SeenJob, "queue" | "id">): Promise<void> {
    const { engine, recovery } = this.#parts;
    const parent = await this.parentOf({ id, queue });
    if (parent !== undefined) return await this.#cancel(parent);
    await this.#inspector(queue).cancel(id, "cancelled by checkFaults");
    await engine.ports.clock.settle();
    recovery.continueWhile(async () => !(await this.isFinished({ id, queue })));
  }

  #inspector(queue: string): QueueCore {
    return new QueueCore(queue, borrowed(this.#parts.engine.store));
  }
}
