/**
 * Knows which of the user's functions are running, and so whether time may move.
 *
 * An ordinary world stops its clock while any job is claimed. That cannot work here: the jobs of a crashed worker, and
 * a function in a slow call, go on only if time passes.
 */

import { createContextSlot } from "../../../core/engine/context-ports.ts";
import type { ProbedCall } from "../../../core/engine/probe.ts";
import type { WorldEngine } from "../world-engine.ts";
import type { BusyJob } from "../world-time.ts";
import type { WorkerProcess } from "./worker-process.ts";

/** A job whose handler has run. */
export interface SeenJob {
  readonly id: string;
  readonly name: string;
  readonly queue: string;
  readonly label: string;
  isWorkflow: boolean;
}

/** One call of a handler, of a step's function or of an undo. */
export interface Frame {
  readonly job: SeenJob;
  readonly host: WorkerProcess;
  readonly kind: ProbedCall["kind"];
  /** `undefined` for a handler. */
  readonly step: string | undefined;
  readonly place: string;
  readonly label: string;
  readonly owner: string;
  /** Fails the trial that it belongs to. */
  readonly fail: (error: unknown) => void;
  callCount: number;
  pendingCalls: number;
  /** While it has virtual timers, its own or a limiter's, it waits for time and not for I/O. */
  pendingTimers: number;
  /** Whether it has received an injected error. */
  isHit: boolean;
  hasReturned?: true;
}

/** The share of `patience` for a function that may be waiting for time, or may be doing I/O. */
const GRACE_SHARE = 1 / 30;

const current = createContextSlot<Frame>();

/** The function that is running, in any trial. */
export const currentFrame = (): Frame | undefined => current.getStore();

/** Identifies a function across its attempts. */
export function ownerOf(id: string, { step, isUndo }: { step: string | undefined; isUndo: boolean }): string {
  return step === undefined ? id : `${id} ${isUndo} ${step}`;
}

export class Activity {
  readonly jobs: Map<string, SeenJob> = new Map();
  readonly hosts: WorkerProcess[] = [];
  /** The last attempt of each function, by its owner. */
  readonly latest: Map<string, Frame> = new Map();
  readonly #running = new Set<Frame>();
  readonly #engine: WorldEngine;
  readonly #graceMs: number;
  readonly #onChange: () => void;
  #changes = 0;

  constructor(engine: WorldEngine, patienceMs: number, onChange: () => void) {
    this.#engine = engine;
    this.#graceMs = patienceMs * GRACE_SHARE;
    this.#onChange = onChange;
    this.#countTimers();
  }

  /** Grows whenever a job or a function makes progress. */
  get changes(): number {
    return this.#changes + this.#engine.book.changes;
  }

  /** The function that is calling, unless it belongs to another trial. */
  get caller(): Frame | undefined {
    const frame = current.getStore();
    return frame !== undefined && this.hosts.includes(frame.host) ? frame : undefined;
  }

  /** Whether a plain handler or a step of this job waits for a timer, as it does for a permit in its worker slot. */
  isSleeping(job: SeenJob): boolean {
    const frames = [...this.#running].filter((frame) => frame.job === job && frame.kind !== "workflow");
    return frames.some(({ pendingTimers }) => pendingTimers > 0);
  }

  noteChange(): void {
    this.#changes += 1;
    this.#onChange();
  }

  async run(frame: Frame, action: () => Promise<unknown>): Promise<unknown> {
    // A handler never ends if its job is suspended.
    const earlier = this.latest.get(frame.owner);
    if (earlier?.pendingCalls === 0) this.#running.delete(earlier);
    this.latest.set(frame.owner, frame);
    this.#running.add(frame);
    this.noteChange();
    try {
      return await current.run(frame, action);
    } finally {
      this.#running.delete(frame);
      this.noteChange();
    }
  }

  /** The jobs for which time must stand still, starting with those that are surely doing I/O. */
  async busyJobs(isRecovering: boolean): Promise<BusyJob[]> {
    const held = (await this.#engine.book.runningJobs()).filter(
      ({ id, token }) => !this.hosts.some(({ isDead, claims }) => isDead && claims.get(id) === token),
    );
    const isHeld = ({ job, host }: Frame) =>
      held.some(({ id, token }) => id === job.id && host.claims.get(id) === token);
    const functions = [...this.#running].filter((frame) => {
      const isBetweenSteps = frame.step === undefined && frame.job.isWorkflow;
      return frame.pendingCalls > 0 || (!isBetweenSteps && (frame.host.isDead || isHeld(frame)));
    });
    const working = functions.filter(({ pendingTimers }) => pendingTimers === 0);
    const hasSleepers = working.length < functions.length;
    // A function may be waiting for a lock that a sleeping one holds, and a crashed one for its lost connection.
    const busy = working.map(({ job, host, pendingCalls }) =>
      this.#busy(job, hasSleepers || (host.isDead && pendingCalls === 0)),
    );
    // A claimed job without a function is being decoded, is between steps, or waits for a timer of its worker.
    for (const job of hasSleepers ? [] : held) {
      busy.push(this.#busy(job, isRecovering || (this.latest.get(job.id)?.pendingTimers ?? 0) > 0));
    }
    return busy.sort((a, b) => (a.graceMs ?? 0) - (b.graceMs ?? 0));
  }

  #busy({ id, queue }: BusyJob, mayNeedTime: boolean): BusyJob {
    return { id, queue, graceMs: mayNeedTime ? this.#graceMs : undefined };
  }

  #countTimers(): void {
    const { clock } = this.#engine.ports;
    const after = clock.after.bind(clock);
    clock.after = (ms, action, options) => {
      const frame = options?.background === true ? undefined : this.caller;
      if (frame === undefined) return after(ms, action, options);
      let isPending = true;
      const endWith = (end: () => void) => () => {
        if (isPending) frame.pendingTimers -= 1;
        isPending = false;
        this.noteChange();
        end();
      };
      frame.pendingTimers += 1;
      this.noteChange();
      const timer = after(ms, endWith(action), options);
      return { cancel: endWith(() => timer.cancel()) };
    };
  }
}
