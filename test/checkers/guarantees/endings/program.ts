/** A program adds jobs, operates on them and on their history, and lets the queue come to rest after each action. */

import { Draw } from "../../runner/draw.ts";

/**
 * - `plain` and `invoice` die `failures` times. An invoice first charges, in a step.
 * - `later` is delayed until the operator acts.
 * - `subscription` restarts twice.
 * - `order` waits for a message. It then calls a child and adds a receipt, or adds a refund if it is cancelled. With
 *   `failures`, it dies after those.
 */
export type Name = "plain" | "invoice" | "later" | "subscription" | "order";

export interface Add {
  readonly do: "add";
  readonly label: string;
  readonly name: Name;
  readonly failures: number;
  readonly opts: {
    readonly lane?: string;
    readonly tags?: string[];
    readonly jobId?: string;
    readonly deduplication?: { readonly id: string; readonly replace?: true };
    readonly removeOnComplete: boolean;
    readonly removeOnFail: boolean;
  };
}

/** `nth` picks one of the jobs for which the action makes sense. */
export type Action =
  | Add
  | { readonly do: "approve" | "cancel" | "remove" | "erase job"; readonly nth: number }
  /** With `rivalMs`, a second operator retries it too, whose replies take that long. */
  | { readonly do: "retry"; readonly nth: number; readonly force: boolean; readonly rivalMs?: number | undefined }
  | { readonly do: "erase"; readonly subject: { readonly tag: string } | { readonly lane: string } }
  /** Replies to the archiver are slow, so that it holds snapshots while others act. */
  | { readonly do: "start archiver"; readonly latencyMs: number }
  | { readonly do: "kill archiver"; readonly afterCalls: number }
  | { readonly do: "flush" | "read" };

export interface Program {
  readonly seed: number;
  /** Small enough for a few endings to fill it. */
  readonly maxBacklogBytes: number | undefined;
  readonly actions: readonly Action[];
}

/** The least size of a job's data. */
export const FILLER_BYTES = 1000;

export function generateProgram(seed: number): Program {
  const { chance, int, oneOf, times } = new Draw(seed, 1);
  const lane = () => oneOf("acme", "zeta");
  const tag = () => oneOf("user:7", "user:77");
  const add = (label: string): Add => {
    const name = oneOf("plain", "plain", "invoice", "invoice", "later", "subscription", "order", "order");
    const opts = {
      ...(chance(0.4) && { lane: lane() }),
      ...(chance(0.4) && { tags: [tag()] }),
      ...oneOf({}, {}, { jobId: "key" }, { jobId: "key" }, { deduplication: { id: "once" } }),
      removeOnComplete: chance(0.7),
      removeOnFail: chance(0.7),
    };
    return { do: "add", label, name, failures: int(0, 2), opts };
  };
  const other = (): Action => {
    const nth = int(0, 99);
    const retry = { do: "retry", nth, force: chance(0.25), rivalMs: oneOf(undefined, 0, 1, 20) } as const;
    const erase = oneOf<Action>(
      { do: "erase job", nth },
      { do: "erase", subject: oneOf({ tag: tag() }, { lane: lane() }) },
    );
    const archiver = oneOf<Action>(
      { do: "start archiver", latencyMs: oneOf(0, 150) },
      { do: "kill archiver", afterCalls: int(0, 8) },
      { do: "flush" },
    );
    const operate = { do: oneOf("approve", "approve", "cancel", "remove"), nth };
    return oneOf<Action>(retry, retry, operate, operate, operate, archiver, archiver, erase, { do: "read" });
  };
  const actions = times(15, 35, (at) => (at < 3 || chance(0.35) ? add(`<job ${at}>`) : other()));
  return { seed, maxBacklogBytes: chance(0.35) ? int(3, 8) * FILLER_BYTES : undefined, actions };
}
