/**
 * The steps of a run that wait for a time, a message or a child, and the decision which of them have ended.
 *
 * Decisions use one snapshot of the server's time and signals, and follow the order in which things happened. A job
 * that resumes late therefore takes the same branch as one that resumes at once.
 */

import type { Clock } from "../../core/engine/ports.ts";
import { textOf } from "../../protocol/bytes.ts";
import { PARKED_AT } from "../../protocol/score.ts";
import type { Message, StepEntry } from "./journal.ts";
import type { StepCall } from "./step-call.ts";
import type { Signals, Suspension } from "./step-commands.ts";
import { withFailure } from "./step-errors.ts";

/** How often a job that stays active looks for messages and child outcomes. Messages are also announced. */
const MESSAGE_POLL_MS = 1000;
const CHILD_POLL_MS = 100;

/** A wait that has ended. The entry of a function whose backoff is over still has the state `waiting`. */
export interface EndedWait {
  readonly call: StepCall;
  readonly entry: StepEntry;
  readonly at: number;
  readonly message?: Message;
}

/** The waiting steps of one run. */
export class WaitingSteps {
  readonly calls: Set<StepCall> = new Set();
  /** The number of the last message that was read. */
  seen = 0;
  readonly #clock: Clock;
  #messages: Message[] = [];
  #children: Signals["children"] = new Map();
  #version = 0;
  /** The snapshot's server time, and the client time at which it arrived. */
  #serverAt = 0;
  #clientAt = 0;
  #isStale = true;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** An estimate of the server's time. Before the first snapshot, it is the client's time. */
  get now(): number {
    return this.#serverAt + this.#clock.now() - this.#clientAt;
  }

  get childIds(): string[] {
    return [...this.calls].flatMap(({ entry }) => entry.child?.id ?? []);
  }

  /** The ms until a new snapshot is needed. */
  get pollInMs(): number {
    let ms = Number.POSITIVE_INFINITY;
    for (const { entry } of this.calls) {
      if (entry.dueAt !== undefined) ms = Math.min(ms, entry.dueAt - this.#serverAt);
      ms = Math.min(ms, entry.kind === "call" ? CHILD_POLL_MS : MESSAGE_POLL_MS);
    }
    if (this.#isStale && this.calls.size > 0) return 0;
    return Math.max(0, ms - Math.abs(this.#clock.now() - this.#clientAt));
  }

  get suspension(): Suspension {
    const names = new Set<string>();
    let [dueAt, hasChildren] = [PARKED_AT, false];
    for (const { entry, request } of this.calls) {
      dueAt = Math.min(dueAt, entry.dueAt ?? PARKED_AT);
      hasChildren ||= entry.kind === "call";
      if (request.kind === "wait") for (const name of request.names) names.add(name);
    }
    return { version: this.#version, dueAt, hasChildren, messages: [...names] };
  }

  /** Records that the snapshot is out of date, or that a new one has been requested. */
  setStale(isStale: boolean): void {
    this.#isStale = isStale;
  }

  update({ now, version, messages, children }: Omit<Signals, "cancel">): void {
    this.#serverAt = now;
    this.#clientAt = this.#clock.now();
    this.#version = version;
    this.#children = children;
    this.#messages.push(...messages);
    this.seen = Math.max(this.seen, messages.at(-1)?.number ?? 0);
  }

  /**
   * Removes and returns the waits that have ended, earliest first. It stops after one message, because the handler's
   * reaction decides which wait should get the next. A wait in a race gets its message only once every earlier outcome
   * is delivered, because one of them may win. `isStoring` says that some are still being written.
   */
  takeEnded(isStoring: boolean): EndedWait[] {
    const ended = [...this.calls].flatMap((call) => this.#endOf(call) ?? []).sort(byTime);
    const firstMessage = ended.findIndex(({ message }) => message !== undefined);
    const mayLose = (isStoring || firstMessage > 0) && ended[firstMessage]?.call.outcome.hasRival;
    if (firstMessage >= 0) ended.length = mayLose ? firstMessage : firstMessage + 1;
    for (const { call, message } of ended) {
      this.calls.delete(call);
      if (message !== undefined) this.#messages = this.#messages.filter((other) => other !== message);
    }
    return ended;
  }

  #endOf(call: StepCall): EndedWait | undefined {
    const { entry, request } = call;
    const { dueAt = Number.POSITIVE_INFINITY } = entry;
    if (request.kind === "call") return this.#endOfCall(call);
    if (request.kind === "wait") {
      const message = this.#messages.find(({ name, sentAt }) => request.names.includes(name) && sentAt <= dueAt);
      if (message !== undefined) {
        const result = message.data === "" ? undefined : message.data;
        return {
          call,
          at: message.sentAt,
          message,
          entry: { ...entry, state: "completed", message: message.name, result },
        };
      }
    }
    if (dueAt > this.#serverAt) return undefined;
    const state = ({ run: "waiting", sleep: "completed", wait: "timed_out" } as const)[request.kind];
    return { call, at: dueAt, entry: { ...entry, state } };
  }

  /** A parent does not record when a child finished, so a child that has finished beats every timer. */
  #endOfCall(call: StepCall): EndedWait | undefined {
    const { entry } = call;
    const outcome = this.#children.get(entry.child?.id ?? "");
    if (outcome === undefined) return undefined;
    const { isDone, value } = outcome;
    // A child without a result reports its ID.
    if (isDone)
      return {
        call,
        at: 0,
        entry: { ...entry, state: "completed", result: NO_RESULT.test(value) ? undefined : value },
      };
    const [headline = "", ...frames] = textOf(value).split("\n");
    const [, name = "Error", message = headline] = /^(\w*Error): (.*)$/.exec(headline) ?? [];
    const error = { name, message, stack: frames.length > 0 ? frames.join("\n") : undefined };
    const failure = { startedAt: entry.startedAt, finishedAt: this.#serverAt, error };
    return { call, at: 0, entry: { ...withFailure(entry, failure), state: "failed" } };
  }
}

const NO_RESULT = /^JOB[0-9A-Za-z]{11}$/;

/** Of two waits for one message, the later call gets it: the earlier one may have lost a race unnoticed. */
function byTime(a: EndedWait, b: EndedWait): number {
  const byMessage = (a.message?.number ?? PARKED_AT) - (b.message?.number ?? PARKED_AT);
  return (
    a.at - b.at ||
    byMessage ||
    (a.message === undefined ? 0 : b.entry.after - a.entry.after) ||
    a.entry.index - b.entry.index
  );
}
