/**
 * The flow commands as producers and workers use them: concurrent adds to one queue share a call, and a suspended job
 * holds its ordered lane.
 */

import type { Engine, Reply } from "../../../core/engine/engine.ts";
import { isRejectedFor } from "../../../core/engine/rejection-reason.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { type FlowAdd, Flows, sendAddAlone } from "./flow-commands.ts";
import { type FlowStep, groupsOfSteps, sendSteps } from "./flow-steps.ts";
import { type LeaseEnd, withinLease } from "./within-lease.ts";

/** An add that waits for the end of the current microtask. */
interface QueuedAdd {
  readonly add: FlowAdd;
  /** Set if a running job adds it. */
  readonly leaseEnd: LeaseEnd | undefined;
  readonly resolve: (reply: Reply | Promise<Reply>) => void;
  readonly reject: (error: unknown) => void;
}

/** Combines `CHILD` and `HOLD` calls into `FADD`. Callers bound how many they have in flight. */
export class BatchingFlows extends Flows {
  protected override readonly parkFlags = ["hold"];
  readonly #engine: Engine;
  readonly #leaseEnd: LeaseEnd | undefined;
  #queued = new Map<string, QueuedAdd[]>();

  constructor(engine: Engine, leaseEnd?: LeaseEnd) {
    super(leaseEnd === undefined ? engine : withinLease(engine, leaseEnd));
    this.#engine = engine;
    this.#leaseEnd = leaseEnd;
  }

  /**
   * Returns these commands for one run of a job. Its writes end with its lease, and share calls with those of others.
   */
  forRun(leaseEnd: LeaseEnd): Flows {
    const flows = new BatchingFlows(this.#engine, leaseEnd);
    flows.#queued = this.#queued;
    return flows;
  }

  protected override sendAdd(add: FlowAdd): Promise<Reply> {
    return new Promise((resolve, reject) => {
      if (this.#queued.size === 0) void Promise.resolve().then(() => this.#flush());
      this.#queued.getOrInsert(add.queue, []).push({ add, leaseEnd: this.#leaseEnd, resolve, reject });
    });
  }

  #flush(): void {
    const queues = [...this.#queued];
    this.#queued.clear();
    for (const [queue, queued] of queues) {
      for (const group of groupsOfSteps(queued, stepOf)) {
        this.#send(queue, group).catch((error: unknown) => {
          for (const { reject } of group) reject(error);
        });
      }
    }
  }

  async #send(queue: string, group: readonly QueuedAdd[]): Promise<void> {
    const call = { command: "FADD", queue } as const;
    const replies =
      group.length === 1
        ? undefined
        : await sendSteps(this.#engineFor(group), call, group.map(stepOf)).catch(unlessOneIsToBlame);
    for (const [at, queued] of group.entries()) {
      const reply = replies?.[at];
      // A rejected step wrote nothing. Sent alone, it gets its usual error.
      const isRejected = reply === undefined || typeof reply === "string";
      queued.resolve(isRejected ? sendAddAlone(this.#engineFor([queued]), queued.add) : reply);
    }
  }

  /** A call that several runs share has the time limit of the lease that ends first. */
  #engineFor(group: readonly QueuedAdd[]): Engine {
    const ends = group.flatMap(({ leaseEnd }) => leaseEnd ?? []);
    return ends.length === 0 ? this.#engine : withinLease(this.#engine, () => Math.min(...ends.map((end) => end())));
  }
}

function stepOf({ add }: QueuedAdd): FlowStep {
  return [add.command.toLowerCase(), ...add.args];
}

/**
 * One invalid add, or one whose lease is lost, rejects the whole call before any write. It must not fail the others.
 */
function unlessOneIsToBlame(error: unknown): undefined {
  if (isEchoMQError(error, "lease_lost")) return undefined;
  if (isRejectedFor(error, "bad_argument")) return undefined;
  throw error;
}
