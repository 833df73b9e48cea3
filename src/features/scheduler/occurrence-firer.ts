/**
 * Fires or skips the due occurrence of one scheduler, for the scheduler loop and for an upsert that replaces its rule.
 *
 * The server accepts each occurrence once, so any number of processes may try at the same time.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Logger } from "../../core/engine/ports.ts";
import { textOf } from "../../protocol/bytes.ts";
import { quote } from "../../protocol/quote.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { COLLISIONS_MAX, idCollision } from "../id/id-collision.ts";
import { type FiringDecision, firingDecision, policyOf } from "./firing-plan.ts";
import { OccurrenceIds } from "./occurrence-ids.ts";
import type { Recurrence } from "./recurrence.ts";
import { type DueRepeat, type FiringOutcome, Repeats } from "./repeat-commands.ts";

/** Dependencies of {@link OccurrenceFirer}. */
export interface OccurrenceFirerOptions {
  readonly engine: Engine;
  readonly queue: string;
  readonly logger: Logger;
  /** Generates a job ID. `collisions` is 0, unless the last one that it returned was taken. */
  readonly generateId: (collisions: number) => Promise<string>;
}

/** Fires occurrences in one queue. */
export class OccurrenceFirer {
  readonly #options: OccurrenceFirerOptions;
  readonly #repeats: Repeats;
  readonly #ids: OccurrenceIds;

  constructor(options: OccurrenceFirerOptions) {
    this.#options = options;
    this.#repeats = new Repeats(options.engine);
    this.#ids = new OccurrenceIds(options.engine, options.queue);
  }

  /** Adds at most one job. `recurrence` is the entry's rule, if it has one, and `nowMs` the server time. */
  async fire(entry: DueRepeat, recurrence: Recurrence | undefined, nowMs: number): Promise<void> {
    const { queue } = this.#options;
    const name = textOf(entry.name);
    const { set, dueAtMs } = entry;
    // Protocol 3 repeats need no plan. This also removes entries that have no record.
    if (recurrence === undefined) {
      const lateMs = entry.everyMs ? (nowMs - dueAtMs) % entry.everyMs : nowMs - dueAtMs;
      const ownId = await this.#ids.idOf(entry, nowMs - lateMs);
      await this.#withFreeId(ownId, (id) => this.#repeats.fire(queue, name, { id, dueAtMs }, set));
      return;
    }
    const policy = policyOf(entry.policy);
    const decision = firingDecision(entry, { recurrence, policy, nowMs });
    if (decision.kind === "skip") {
      const { nextAtMs, skipped } = decision;
      const outcome = await this.#repeats.skip(queue, name, { dueAtMs, rev: entry.rev, nextAtMs, skipped }, set);
      if (outcome === "skipped") this.#logMissed(name, decision);
      return;
    }
    const { slotAtMs, nextAtMs, skipped } = decision;
    const delayMs = Math.floor(this.#options.engine.ports.random() * ((policy.jitter ?? 0) + 1));
    const plan = { rev: entry.rev, slotAtMs, delayMs, ...(skipped === undefined ? {} : { skipped }) };
    const ownId = await this.#ids.idOf(entry, slotAtMs);
    const fire = (id: string) => this.#repeats.fire(queue, name, { id, dueAtMs, nextAtMs, plan }, set);
    const outcome = await this.#withFreeId(ownId, fire);
    // A try that the server refuses, or that another worker wins, has skipped nothing.
    if (outcome === "fired" || outcome === "overlapping" || outcome === "held") this.#logMissed(name, decision);
  }

  /** Fires with the occurrence's own ID, or with a generated one if it has none or that ID belongs to another job. */
  async #withFreeId(
    ownId: string | undefined,
    fire: (id: string) => Promise<FiringOutcome | "kind">,
  ): Promise<FiringOutcome | "kind"> {
    const { engine, queue, generateId } = this.#options;
    let id = ownId ?? (await generateId(0));
    for (let collisions = 1; ; collisions++) {
      const outcome = await fire(id);
      // The reply is the same as when another worker fired first.
      if (outcome !== "not_due" || (await engine.command(["EXISTS", new QueueKeys(queue).row(id)])) === 0)
        return outcome;
      if (collisions > COLLISIONS_MAX) throw idCollision(id);
      id = await generateId(id === ownId ? 0 : collisions);
    }
  }

  #logMissed(name: string, { skipped }: FiringDecision): void {
    if (skipped === undefined || skipped.count === 0 || skipped.why !== "missed") return;
    const { queue, logger } = this.#options;
    logger.warn(`queue ${queue}: skipped missed occurrences of scheduler ${quote(name)}`, {
      count: skipped.count,
      last: skipped.slotAtMs,
    });
  }
}
