/**
 * The flow commands as producers and workers use them: concurrent adds to one queue share a call, and a suspended job
 * holds its ordered lane.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { type FlowAdd, Flows } from "./flow-commands.ts";
import { type FlowStep, groupsOfSteps, sendSteps } from "./flow-steps.ts";

/** An add that waits for the end of the current microtask. */
interface QueuedAdd {
  readonly add: FlowAdd;
  readonly resolve: (reply: Reply | Promise<Reply>) => void;
  readonly reject: (error: unknown) => void;
}

/** Combines `CHILD` and `HOLD` calls into `FADD`. Callers bound how many they have in flight. */
export class BatchingFlows extends Flows {
  protected override readonly parkFlags = ["hold"];
  readonly #engine: Engine;
  readonly #queued = new Map<string, QueuedAdd[]>();

  constructor(engine: Engine) {
    super(engine);
    this.#engine = engine;
  }

  protected override sendAdd(add: FlowAdd): Promise<Reply> {
    return new Promise((resolve, reject) => {
      if (this.#queued.size === 0) void Promise.resolve().then(() => this.#flush());
      const queued = this.#queued.get(add.queue) ?? [];
      queued.push({ add, resolve, reject });
      this.#queued.set(add.queue, queued);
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
      group.length === 1 ? undefined : await sendSteps(this.#engine, call, group.map(stepOf)).catch(unlessMalformed);
    for (const [at, { add, resolve }] of group.entries()) {
      const reply = replies?.[at];
      // A rejected step wrote nothing. Sent alone, it gets its usual error.
      resolve(reply === undefined || typeof reply === "string" ? super.sendAdd(add) : reply);
    }
  }
}

function stepOf({ add }: QueuedAdd): FlowStep {
  return [add.command.toLowerCase(), ...add.args];
}

/** One invalid add rejects the whole call before any write, and must not fail the others. */
function unlessMalformed(error: unknown): undefined {
  if (isEchoMQError(error, "refused") && error.message.startsWith("ERR EMQ.FADD")) return undefined;
  throw error;
}
