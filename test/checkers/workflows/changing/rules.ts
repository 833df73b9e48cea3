/** What must hold while a definition changes (docs/guide/changing-a-definition.md). */

import { applyRules, type Violation } from "../../runner/checker.ts";

export type Event = { readonly job: string } & (
  | { readonly type: "run"; readonly isValid: boolean }
  | { readonly type: "rejected"; readonly outcome: string }
  /** `job` is the cart's `jobId`, and `holder` the job that had it just afterwards. */
  | { readonly type: "sent"; readonly number: number; readonly name: string; readonly holder: string | undefined }
  | { readonly type: "took"; readonly number: number; readonly at: number }
  | {
      readonly type: "plain" | "charge" | "refund" | "ship" | "cancelled" | "fault" | `blocked for its ${string}`;
    }
);

export interface History {
  readonly events: readonly Event[];
  /** The last state of each mail and order. */
  readonly states: ReadonlyMap<string, string>;
  /** A restart forgets the undos so far. */
  readonly restarts: boolean;
}

const count = (events: readonly Event[], type: Event["type"], job?: string) =>
  events.filter((event) => event.type === type && event.job === (job ?? event.job)).length;

const RULES: Record<string, (history: History) => Iterable<string>> = {
  *handlersGetValidData({ events }) {
    for (const event of events) if (event.type === "run" && !event.isValid) yield event.job;
  },

  /** A schema mismatch retries a job, or blocks a started workflow. A program is far shorter than ten attempts. */
  *mismatchesLeaveTime({ events }) {
    for (const [at, event] of events.entries()) {
      if (event.type !== "rejected") continue;
      const { job, outcome } = event;
      const before = events.slice(0, at);
      if (count(before, "charge", job) + count(before, "took", job) > 0) yield `${job} had started`;
      if (outcome === "dead" && count(events, "cancelled", job) === 0) yield `${job} is ${outcome}`;
    }
  },

  /** Once a job has started as a workflow, an old worker does not run its plain handler. */
  *workflowsStayWorkflows({ events }) {
    for (const [at, { type, job }] of events.entries())
      if (type === "plain" && count(events.slice(0, at), "charge", job) > 0) yield job;
  },

  *everyJobEnds({ events, states }) {
    for (const [job, state] of states) {
      const isDone = state === "completed" && count(events, "plain", job) + count(events, "ship", job) > 0;
      // A cancellation removes a job that has not started.
      const hasEnded = state === "dead" || (state === "absent" && count(events, "charge", job) === 0);
      if (!isDone && !(hasEnded && count(events, "cancelled", job) > 0)) yield `${job} is ${state}`;
    }
  },

  *onlyFaultsRepeatWork({ events, states }) {
    for (const job of states.keys())
      for (const effect of ["plain", "charge", "refund", "ship"] as const)
        if (count(events, effect, job) > 1 + count(events, "fault")) yield `${effect} of ${job}`;
  },

  *exactlyTheDeadAreUndone({ events, states, restarts }) {
    for (const [job, state] of states) {
      const isOwed = state === "dead" && count(events, "charge", job) > 0 && !restarts;
      if (count(events, "refund", job) > 0 ? state !== "dead" : isOwed) yield job;
    }
  },

  /** One wait takes each message, in the job that received it or in a successor. */
  *messagesArriveOnce({ events }) {
    const taken = events.filter((event) => event.type === "took");
    for (const { number } of events.filter((event) => event.type === "sent")) {
      const waits = new Set(taken.filter((each) => each.number === number).map(({ job, at }) => `${job} ${at}`));
      if (waits.size !== 1) yield `${waits.size} waits took message ${number}`;
    }
  },

  *messagesArriveInOrder({ events }) {
    const sent = events.filter((event) => event.type === "sent");
    const latest = new Map<string, number>();
    for (const { number } of events.filter((event) => event.type === "took")) {
      const { job, name } = sent.find((each) => each.number === number)!;
      if (number < (latest.get(job + name) ?? 0)) yield `message ${number} was passed`;
      latest.set(job + name, number);
    }
  },
};

export function violationsOf(history: History): Violation[] {
  return applyRules(RULES, history);
}
