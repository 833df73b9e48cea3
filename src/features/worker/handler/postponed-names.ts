/**
 * Keeps handlers without steps from repeating their work while a full or evicting server refuses the jobs that they
 * add.
 *
 * After ten refused runs of one name in a row, its jobs are postponed without running. One still runs now and then, and
 * the first that is not refused ends the postponing. No memory figure is read, because the full server may be another
 * one than the worker's.
 */

import { EVICTION_ADVICE } from "../../../core/engine/eviction.ts";
import { dropOldest } from "../../../core/support/drop-oldest.ts";
import {
  isCausedByEviction,
  isCausedByHistory,
  isCausedByRefusedAdd,
  RERUN_DELAY_MS_MAX,
  rerunDelayMs,
} from "../../../core/support/server-trouble.ts";
import { quote } from "../../../protocol/quote.ts";
import { NAME_DEFAULT } from "../../../protocol/shared-values.ts";
import type { Attempt } from "../attempt/attempt.ts";
import type { Settlement } from "../attempt/settlement.ts";
import type { RefusalCount } from "../later-parts.ts";
import type { WorkerBase } from "../worker-base.ts";

/** Refused runs in a row before a name is postponed. One job is then tried at gaps that double from 1 s to 1 min. */
const REFUSALS_MAX = 10;

/** How many names are remembered, and how many jobs of each. */
const NAMES_MAX = 1000;
const IDS_MAX = 100;

/** After these, the handler may not have reached its add, so they do not show whether the server has room. */
const INCONCLUSIVE: ReadonlySet<Settlement["reason"] | undefined> = new Set([
  "permit_refused",
  "rate_limited",
  "server_trouble",
] as const);

/** The refused runs of one name, since its last run that was not refused. */
class Refusals {
  count = 0;
  totalRunMs = 0;
  error: unknown;
  readonly ids = new Set<string>();
  /** How many jobs were let through to see if there is room, and when the next one is. */
  tries = 0;
  tryAt = 0;
  /** When the last postponed job that is not in `ids` is due. Those go first, because they may add nothing. */
  untriedDueAt = 0;

  get runMs(): number {
    return this.totalRunMs / this.count;
  }
}

/** The job names whose latest runs on one worker were refused. */
export class PostponedNames implements RefusalCount {
  readonly #worker: WorkerBase;
  readonly #names = new Map<string, Refusals>();

  constructor(worker: WorkerBase) {
    this.#worker = worker;
  }

  /** Returns true for a job that must not run now, and ends its attempt later. */
  postpone(attempt: Attempt): boolean {
    const { name } = attempt.claimed;
    const refusals = this.#names.size === 0 ? undefined : this.#names.get(name);
    if (refusals === undefined || refusals.count < REFUSALS_MAX || attempt.workflow?.usesSteps === true) return false;
    const now = this.#worker.clock.now();
    if (now < refusals.tryAt || (now < refusals.untriedDueAt && refusals.ids.has(attempt.id))) {
      this.#delay(attempt, refusals);
      return true;
    }
    // No job of the name has come for a long time, so other workers have finished them, and the refusals are outdated.
    if (now > refusals.tryAt + refusals.runMs + 3 * RERUN_DELAY_MS_MAX) this.#names.delete(name);
    refusals.tryAt = now + refusals.runMs + rerunDelayMs(++refusals.tries);
    return false;
  }

  /** Takes an attempt that has been settled or suspended. */
  noteEnd({ settlement, claimed, workflow, run }: Attempt): void {
    const error = settlement?.reason === "server_trouble" ? settlement.error : undefined;
    if ((error === undefined && this.#names.size === 0) || !run.hasBegun) return;
    const refusals = this.#names.get(claimed.name) ?? new Refusals();
    // The next job is tried at once, or a busy limiter could refuse every try long after the server has room again.
    refusals.tryAt = this.#worker.clock.now();
    // Parents rerun anyway, and postponing them would hold up those whose children have ended, which free memory.
    if (!isCausedByRefusedAdd(error) || workflow?.usesSteps === true || run.hasRefusedChildren) {
      if (!INCONCLUSIVE.has(settlement?.reason)) this.#names.delete(claimed.name);
      return;
    }
    refusals.tryAt += rerunDelayMs(refusals.tries);
    refusals.count += 1;
    refusals.totalRunMs += run.runMs;
    refusals.error = error;
    dropOldest(refusals.ids.add(claimed.id), IDS_MAX);
    dropOldest(this.#names.set(claimed.name, refusals), NAMES_MAX);
  }

  #delay(attempt: Attempt, refusals: Refusals): void {
    const { claimed, run } = attempt;
    const { error, runMs } = refusals;
    const { ports, log, ender } = this.#worker;
    const [server, cures] = describeRefusal(error);
    const cause = `jobs named ${quote(claimed.name || NAME_DEFAULT)} are postponed, because ${server} refuses the jobs that they add.`;
    log.warn("postponed", `${cause} ${cures}`, { code: "JOBS_POSTPONED", error });
    // The jitter mixes the backlog, so that jobs that add nothing are not stuck behind those that are refused.
    const delayMs = Math.ceil(rerunDelayMs(claimed.deferred + ports.random()));
    if (!refusals.ids.has(claimed.id)) refusals.untriedDueAt = ports.clock.now() + runMs + delayMs;
    const end = (): void =>
      run.stopReason === undefined
        ? ender.settle(attempt, { reason: "server_trouble", error, delayMs })
        : ender.threw(attempt, run.stopReason);
    const endEarly = (): void => ports.later(end);
    run.setContext({ isWatched: false, abort: endEarly, cancel: endEarly, handOver: endEarly });
    // Each claim counts towards a rate limit, so the job keeps its slot for as long as a refused run did.
    run.setLimit("postponing", ports.clock.after(runMs, end));
  }
}

/** Returns who refuses the adds, and what to do about it. */
function describeRefusal(error: unknown): readonly [refuser: string, cures: string] {
  if (isCausedByEviction(error)) return ["a server that evicts keys", `${EVICTION_ADVICE}.`];
  if (isCausedByHistory(error)) return ["a queue whose history is behind", "Check its database and its archiver."];
  return ["a full server", "Give it more memory, or replace queue.add with step.add, which may exceed the limit."];
}
