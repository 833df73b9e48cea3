/**
 * Whether a job is blocked, as one state. Only this module reads and writes its journal fields, and {@link nextBlock}
 * decides every change (docs/internals/step-engine.md, "Blocking").
 */

import { bytesOf } from "../../../protocol/bytes.ts";
import { PARKED_AT } from "../../../protocol/shared-values.ts";
import { type BlockedState, blockedOf, type Mismatch, type TriesStopped } from "../../job/blocked-state.ts";
import { type Change, type StepJournal, setFields } from "../journal/journal.ts";
import { FIELD, type JournalField } from "../journal/journal-fields.ts";
import { type Failing, listedError, messageOf, TRIES_MS } from "./exhausted-steps.ts";

/**
 * In a rolling deploy, another worker already has the version. Any worker can win a try, so it takes dozens to reach
 * one among several, and they slow down only after those. That is about 75 tries in the first 20 seconds.
 */
const VERSION_TRIES = { firstMs: 20, after: (ms: number) => ms * (ms < 1000 ? 1.05 : 1.3) };
/** A job whose steps do not match is tried after a second, and then at intervals that double. */
const OTHER_TRIES = { firstMs: 1000, after: (ms: number) => ms * 2 };
/** The longest interval between two tries of a job that does not match. */
const INTERVAL_MS_MAX = 600_000;

/** The fields of the present block, which a retry deletes. The counters outlast it. */
export const BLOCK_MARKS: readonly JournalField[] = [FIELD.blocked, FIELD.failing];

/** A block by an error. Times are server ms. */
export interface FailingState {
  /** `handler`: the error was thrown outside steps. */
  readonly of: "step" | "child" | "handler";
  readonly since: number;
  /** When the tries of the handler stop. Steps and called jobs have their own time. */
  readonly until?: number | undefined;
  readonly stopped?: TriesStopped | undefined;
  /** An error that only a deploy can end has caused it, so it holds whatever the job's `ifExhausted`. */
  readonly needsDeploy?: true | undefined;
}

/** A job's blocking state. Each member is the journal field of that name, as JSON. */
export interface Block {
  /** What readers see. The server copies it to the job hash, and lists the job. */
  readonly blocked?: BlockedState | undefined;
  /**
   * It is kept apart from `blocked`, which a worker whose code does not match overwrites. The job must then neither
   * start a new day of tries nor be reported again.
   */
  readonly failing?: FailingState | undefined;
  /** The latest interval between two tries after a mismatch. */
  readonly mismatchIntervalMs?: number | undefined;
  /** How often an operator has tried the job while it was blocked. */
  readonly operatorTries?: number | undefined;
  /** How many of those a worker has acted on. Once an error has blocked the job, it is set until a restart. */
  readonly operatorTriesSeen?: number | undefined;
}

/** What can happen to a block. */
export type BlockEvent =
  /** The handler does not match the stored steps. */
  | { readonly type: "mismatched"; readonly mismatch: Mismatch; readonly now: number }
  /** An error has outlasted the attempts, or a try has failed. The next try is at `dueAt`. */
  | (Failing & Readonly<{ type: "failed"; of: FailingState["of"]; message: string; now: number; dueAt: number }>)
  /** The replay matches, and has got past what blocked it. */
  | { readonly type: "advanced" }
  /** The job suspends, and nothing keeps failing any longer. */
  | { readonly type: "recovered" }
  /** An operator has completed a step. `next` is another one that keeps failing. */
  | { readonly type: "completed"; readonly next: Failing | undefined; readonly now: number }
  /** An operator has asked for a try. Any release counts that, even one that cannot run the job. */
  | { readonly type: "try_requested" }
  /** A worker that can run the failing job begins that try. */
  | { readonly type: "try_begun"; readonly now: number };

/** Returns the next state, as the members that the event sets or clears. The others keep their values. */
export function nextBlock(block: Block, event: BlockEvent): Block {
  const { operatorTries = 0, mismatchIntervalMs = 0 } = block;
  switch (event.type) {
    case "mismatched": {
      const { mismatch, now } = event;
      const { since = now, retryAt = Infinity } = block.blocked ?? {};
      const { firstMs, after } = mismatch.reason === "version" ? VERSION_TRIES : OTHER_TRIES;
      // An early try starts the intervals again, because the worker that it was meant for may not have claimed it.
      const grownMs = now >= retryAt ? after(mismatchIntervalMs) : 0;
      const ms = Math.ceil(Math.min(Math.max(grownMs, firstMs), INTERVAL_MS_MAX));
      return { blocked: { ...mismatch, since, retryAt: now + ms }, mismatchIntervalMs: ms };
    }
    case "failed": {
      const { of, part = of, expected, message, child, stopped, now } = event;
      const { since = now, until = now + TRIES_MS, needsDeploy = event.needsDeploy } = block.failing ?? {};
      const retryAt = stopped === undefined ? event.dueAt : PARKED_AT;
      const error = listedError(event.error);
      const cause = { error, part, child, stopped };
      return {
        blocked: { reason: "failing", expected, called: undefined, message, since, retryAt, ...cause },
        failing: { of, since, until, stopped, needsDeploy },
        operatorTriesSeen: operatorTries,
      };
    }
    case "advanced":
      return { blocked: undefined, mismatchIntervalMs: undefined, failing: undefined };
    case "recovered":
      return { blocked: undefined, failing: undefined };
    case "completed": {
      const { next, now } = event;
      if (block.failing?.of !== "step") return {};
      // Without `failing`, a later error is reported and gets its own day of tries.
      if (block.blocked?.reason !== "failing") return next === undefined ? { failing: undefined } : {};
      if (next === undefined) return nextBlock(block, { type: "recovered" });
      // In a paused queue, no worker would correct the name, and an operator would complete the same step again.
      const failed = { ...next, type: "failed", of: "step", message: messageOf(next), now, dueAt: now } as const;
      return { blocked: nextBlock(block, failed).blocked };
    }
    case "try_requested":
      return { operatorTries: operatorTries + 1 };
    case "try_begun": {
      const { failing } = block;
      const seen = { operatorTriesSeen: operatorTries };
      if (failing === undefined || (failing.stopped === undefined && event.now < (failing.until ?? 0))) return seen;
      // Nothing shows when a handler has got past its error, so it starts anew, with all its attempts.
      if (failing.of === "handler") return { failing: undefined, blocked: undefined, ...seen };
      return { failing: { of: failing.of, since: failing.since, needsDeploy: failing.needsDeploy }, ...seen };
    }
  }
}

/** Returns the block to report, if the step to `next` has blocked the job for a new cause or stopped its tries. */
export function newsOf(before: Block, { blocked, failing }: Block): BlockedState | undefined {
  const isKnown =
    failing === undefined
      ? before.blocked !== undefined && (before.blocked.reason === "failing") === (blocked?.reason === "failing")
      : before.failing !== undefined && (failing.stopped === undefined || before.failing.stopped !== undefined);
  return isKnown ? undefined : blocked;
}

/** Whether the server lists the job as blocked. */
export function isBlocked({ fields }: StepJournal): boolean {
  return fields.has(FIELD.blocked);
}

/** With the `jobState` of a finished job, `blocked` is absent. */
export function readBlock({ fields }: StepJournal, jobState = "active"): Block {
  const numberIn = (field: JournalField) => (fields.has(field) ? Number(fields.get(field)) : undefined);
  const block = {
    blocked: blockedOf(jobState, fields.get(FIELD.blocked)),
    mismatchIntervalMs: numberIn(FIELD.mismatchIntervalMs),
    operatorTries: numberIn(FIELD.operatorTries),
    operatorTriesSeen: numberIn(FIELD.operatorTriesSeen),
  };
  const failing = fields.get(FIELD.failing);
  if (failing === undefined) return block;
  // It is parsed on use, so that an operator can still read and retry a job in which it is damaged.
  return Object.defineProperty(block, "failing", { enumerable: true, get: () => JSON.parse(failing) as unknown });
}

/** The changes that store the result of {@link nextBlock}. */
export function blockChanges(next: Block): Change[] {
  const members = Object.keys(next) as (keyof Block)[];
  return members.map((name) => [FIELD[name], next[name] === undefined ? "" : bytesOf(JSON.stringify(next[name]))]);
}

/** Applies an event to `journal`, and returns the changes to store. */
export function applyToBlock(journal: StepJournal, event: BlockEvent): Change[] {
  return setFields(journal, blockChanges(nextBlock(readBlock(journal), event)));
}
