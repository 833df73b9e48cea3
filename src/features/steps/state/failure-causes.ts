/**
 * Traces which failure each step of a handler reacts to.
 *
 * Outcomes are delivered one at a time, so a step that is called right after one follows from it. That tells the
 * `catch` block of one parallel branch from the ordinary work of another.
 */

import type { Cause, StepCall } from "./step-call.ts";

/** A failure and those that led to it, by their `order`. */
export type CauseChain = ReadonlyMap<number, Cause>;

const NO_CAUSE: Cause = { order: 0, isInDoubt: false };

/** Whether `cause` is in the chain. A failure that is only there in doubt does not match one that is certain. */
export function isInChain({ order, isInDoubt }: Cause, chain: CauseChain): boolean {
  const found = chain.get(order);
  return found !== undefined && (isInDoubt || !found.isInDoubt);
}

/** The causes in one run. */
export class FailureCauses {
  /** The failure that led to the latest outcome, or is that outcome. */
  current: Cause = NO_CAUSE;
  /** The steps whose failure the handler has received. */
  readonly failures: StepCall[] = [];
  /** Each delivered failure, with the one that its own step reacted to. */
  readonly #parents = new Map<number, Cause>();
  readonly #handled = new Set<number>();

  noteCalled({ entry, cause }: StepCall): void {
    if (entry.kind !== "undo" && entry.kind !== "race") this.#handled.add(cause.order);
  }

  noteDelivered(call: StepCall): void {
    const { entry, cause } = call;
    const { state, order = 0 } = entry;
    if (state === "failed") this.failures.push(call);
    if (state === "failed") this.#parents.set(order, cause);
    this.current = state === "failed" ? { order, isInDoubt: false } : cause;
  }

  /**
   * Notes that the handler goes on after an await of its own, beside open steps. It may be in any branch. Suppose that
   * one branch runs a refund for the current failure, while another comes back from a database query and throws. If
   * that counted as a result of the same failure, the refund would be aborted with the job's ordinary work.
   */
  doubt(): void {
    if (this.current.order > 0) this.current = { order: this.current.order, isInDoubt: true };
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

  /** The current failure, those that led to it, and the absence of any. */
  chain(): CauseChain {
    const chain = new Map([[0, NO_CAUSE]]);
    for (let cause = this.current; !isInChain(cause, chain); cause = this.#parents.get(cause.order) ?? NO_CAUSE)
      chain.set(cause.order, cause);
    return chain;
  }
}
