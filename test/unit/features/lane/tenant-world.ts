/** A queue and its workers under virtual time, for tests about many tenants. */

import { onTestFinished } from "vitest";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import type { LimitsChange } from "../../../../src/features/rate-limit/limits.ts";
import { QUEUE, WorkerWorld } from "../worker/worker-world.ts";

export class TenantWorld extends WorkerWorld {
  readonly warnings: string[] = [];
  readonly logger = { debug() {}, info() {}, warn: (text: string) => void this.warnings.push(text), error() {} };
  readonly queue = new QueueCore(
    QUEUE,
    { engine: this.engine.store, release: async () => {} },
    { logger: this.logger },
  );

  /** Adds `count` jobs to a lane, whose data is their position. */
  async fill(lane: string, count: number, opts = {}): Promise<string[]> {
    const items = Array.from({ length: count }, (_, data) => ({ name: "job", data, opts: { lane, ...opts } }));
    return (await this.queue.addBulk(items)).map(({ id }) => id);
  }

  /** The suffixes of the keys that hold something for single lanes. */
  async laneKeys(): Promise<string[]> {
    const keys = (await this.engine.store.command(["KEYS", "*"])) as string[];
    return keys
      .map((key) => key.replace(`emq:{${QUEUE}}:`, ""))
      .filter((key) => /^(?:g(?!index:retries)|ring|rest|rate)/.test(key));
  }
}

export async function tenantWorld(limits: LimitsChange = {}): Promise<TenantWorld> {
  const world = new TenantWorld();
  onTestFinished(() => world.closeAll());
  await world.queue.setLimits(limits);
  return world;
}
