/**
 * The flow commands for the child of a `step.call` that a full server has refused. Its workflow cannot finish without
 * the child, and only finished jobs free memory.
 */

import type { Engine, Reply } from "../../../core/engine/engine.ts";
import { type FlowAdd, Flows } from "./flow-commands.ts";
import { sendSteps } from "./flow-steps.ts";

/** Stores a child even at `maxmemory`. Callers bound how many. */
export class CallFlows extends Flows {
  readonly #engine: Engine;

  constructor(engine: Engine) {
    super(engine);
    this.#engine = engine;
  }

  protected override async sendAdd(add: FlowAdd): Promise<Reply> {
    if (add.command !== "CHILD") return await super.sendAdd(add);
    const [reply] = await sendSteps(this.#engine, { command: "FADD", queue: add.queue }, [["call", ...add.args]]);
    // A rejected step wrote nothing. Sent alone, it gets its usual error.
    return reply === undefined || typeof reply === "string" ? await super.sendAdd(add) : reply;
  }
}
