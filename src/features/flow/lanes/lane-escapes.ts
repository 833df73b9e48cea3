/** Warns when a tenant's job adds a child that the per-tenant limits of the child's queue will not count. */

import type { Engine } from "../../../core/engine/engine.ts";
import type { Logger } from "../../../core/engine/ports.ts";
import { type Bytes, bytesOf } from "../../../protocol/bytes.ts";
import { quote } from "../../../protocol/quote.ts";
import { laneLimitsKey, ratesKey } from "../../../transition/store/keys.ts";
import { listOf } from "../../command/command-reply.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import type { FlowPlan } from "../add/flow-plan.ts";

/** How often a queue is checked, and therefore warned of. */
const CHECK_MS = 60_000;

/** The most queues and lanes that are checked in that time. */
const CHECKS_MAX = 1000;

/** The warnings of one worker. */
export class LaneEscapes {
  readonly #engine: Engine;
  readonly #logger: Logger;
  readonly #checked = new Set<string>();
  readonly #warned = new Set<string>();
  #since = 0;

  constructor(engine: Engine, logger: Logger) {
    this.#engine = engine;
    this.#logger = logger;
  }

  /** Checks in the background, so that the add does not wait. */
  check(parentId: string, { items }: FlowPlan): void {
    const now = this.#engine.ports.clock.now();
    if (Math.abs(now - this.#since) >= CHECK_MS) {
      this.#since = now;
      this.#checked.clear();
      this.#warned.clear();
    }
    for (const { queue, lostLane } of items) {
      const key = `${queue}\0${lostLane}`;
      if (lostLane === undefined || this.#checked.has(key) || this.#checked.size >= CHECKS_MAX) continue;
      this.#checked.add(key);
      void this.#warnIfLimited(parentId, queue, lostLane);
    }
  }

  async #warnIfLimited(parentId: string, queue: string, lane: string): Promise<void> {
    if (!(await this.#isLimited(queue, bytesOf(lane))) || this.#warned.has(queue)) return;
    this.#warned.add(queue);
    this.#logger.warn(
      `job ${parentId} added a child without a lane to queue ${quote(queue)}, so the limits of lane ${quote(lane)} ` +
        "do not apply to it. Set inheritLane: true in the child's opts, or inheritLane: false if that is intended.",
    );
  }

  /** A setting that this account may not read counts as absent. */
  async #isLimited(queue: string, lane: Bytes): Promise<boolean> {
    const { meta, base } = new QueueKeys(queue);
    const reads = [
      ["HMGET", meta, "lane_concurrency", "lane_ordered", "lane_max"],
      ["HMGET", laneLimitsKey(base), lane],
      ["HMGET", ratesKey(base), `d${lane}`],
    ];
    const replies = await Promise.allSettled(reads.map(async (read) => listOf(await this.#engine.command(read))));
    return replies.some((reply) => reply.status === "fulfilled" && reply.value.some((value) => value !== null));
  }
}
