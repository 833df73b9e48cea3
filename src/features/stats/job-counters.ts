/** The counters of a group of jobs, and their three-letter codes in storage (docs/protocol/history.md). */

import { Histogram, type Timing } from "./histogram.ts";

/** What workers measured for a group of jobs. */
export interface JobStats {
  readonly completed: number;
  /** Failed attempts, including those that were retried. */
  readonly failed: number;
  /** Leases that expired, usually because a worker crashed. */
  readonly stalled: number;
  /** Failed attempts and stalls that left the job dead. */
  readonly dead: number;
  /** The part of `dead` in which a cancellation ended the attempt. A missed `deadline` is not counted. */
  readonly cancelled: number;
  /** The attempts of steps and undos. Present if any has failed. */
  readonly steps?: { readonly completed: number; readonly failed: number };
  /** From a job's creation plus its delay until its first start. */
  readonly wait: Timing | undefined;
  /**
   * The handler time of completed and failed attempts. The mean includes what workflows did before they waited, but the
   * percentiles cover only the run that ended an attempt.
   */
  readonly run: Timing | undefined;
}

/** Accumulates {@link JobStats}. */
export class JobCounters {
  completed = 0;
  failed = 0;
  stalled = 0;
  dead = 0;
  cancelled = 0;
  completedSteps = 0;
  failedSteps = 0;
  interrupted = 0;
  readonly wait = new Histogram();
  readonly run = new Histogram();

  /** Returns the stored form. */
  *entries(): Generator<[code: string, amount: number]> {
    yield ["com", this.completed];
    yield ["fai", this.failed];
    yield ["sta", this.stalled];
    yield ["dea", this.dead];
    yield ["can", this.cancelled];
    yield ["sco", this.completedSteps];
    yield ["sfa", this.failedSteps];
    yield ["int", this.interrupted];
    for (const [code, amount] of this.wait.entries()) yield [`w${code}`, amount];
    for (const [code, amount] of this.run.entries()) yield [`r${code}`, amount];
  }

  /** Adds one of {@link JobCounters.entries}. Ignores unknown codes. */
  merge(code: string, amount: number): void {
    if (code === "com") this.completed += amount;
    else if (code === "fai") this.failed += amount;
    else if (code === "sta") this.stalled += amount;
    else if (code === "dea") this.dead += amount;
    else if (code === "can") this.cancelled += amount;
    else if (code === "sco") this.completedSteps += amount;
    else if (code === "sfa") this.failedSteps += amount;
    else if (code.startsWith("w")) this.wait.merge(code.slice(1), amount);
    else if (code.startsWith("r")) this.run.merge(code.slice(1), amount);
  }

  stats(): JobStats {
    const { completed, failed, stalled, dead, cancelled } = this;
    const steps = this.failedSteps > 0 && { steps: { completed: this.completedSteps, failed: this.failedSteps } };
    return { completed, failed, stalled, dead, cancelled, ...steps, wait: this.wait.timing(), run: this.run.timing() };
  }
}

/** Returns the counters of a name, creating them if needed. */
export function countersOf(byName: Map<string, JobCounters>, name: string): JobCounters {
  let counters = byName.get(name);
  if (counters === undefined) {
    counters = new JobCounters();
    byName.set(name, counters);
  }
  return counters;
}
