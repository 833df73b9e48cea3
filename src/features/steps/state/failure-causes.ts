/**
 * Traces which failure each step of a handler reacts to.
 *
 * Outcomes are delivered one at a time, so a step that is called right after one follows from it. That tells the
 * `catch` block of one parallel branch from the ordinary work of another.
 */

import type { StepCall } from "./step-call.ts";

/** The causes in one run. A failure is identified by its `order`, which is negated if it is in doubt. 0 means none. */
export class FailureCauses {
  /** The failure that led to the latest outcome, or is that outcome. */
  current = 0;
  /** Each delivered failure, with the one that its own step reacted to. */
  readonly #parents = new Map<number, number>();
  readonly #handled = new Set<number>();

  noteCalled({ entry, cause }: StepCall): void {
    if (entry.kind !== "undo" && entry.kind !== "race") this.#handled.add(Math.abs(cause));
  }

  noteDelivered({ entry, cause }: StepCall): void {
    const { state, order = 0 } = entry;
    if (state === "failed") this.#parents.set(order, cause);
    this.current = state === "failed" ? order : cause;
  }

  /**
   * Notes that the handler goes on after an await of its own, beside open steps. It may be in any branch. Suppose that
   * one branch runs a refund for the current failure, while another comes back from a database query and throws. If
   * that counted as a result of the same failure, the refund would be aborted with the job's ordinary work (rule C11).
   */
  doubt(): void {
    this.current = -Math.abs(this.current);
  }

  /** Lets the code that follows `call` react to the current failure, whatever is delivered meanwhile. */
  across<Result>(call: Promise<Result>): Promise<Result> {
    const cause = this.current;
    return call.finally(() => {
      this.current = cause;
    });
  }

  /** Whether the handler called a further step because of a failure. */
  isHandled(order: number): boolean {
    return this.#handled.has(order);
  }

  /**
   * The current failure, those that led to it, and 0. Each is there negated, and also as it is unless it is in doubt.
   */
  chain(): Set<number> {
    const chain = new Set([0]);
    for (let cause = this.current; !chain.has(cause); cause = this.#parents.get(Math.abs(cause)) ?? 0)
      chain.add(cause).add(-Math.abs(cause));
    return chain;
  }
}
