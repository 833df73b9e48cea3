/** One stream on one store, with any number of consumers, on virtual time. */

import { Streams } from "../../../../src/features/stream/stream-commands.ts";
import { StreamConsumerCore } from "../../../../src/features/stream/stream-consumer.ts";
import type { StreamHandler } from "../../../../src/features/stream/stream-events.ts";
import type { StreamConsumerOptions } from "../../../../src/features/stream/stream-options.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { createIdGenerator } from "../../../../src/protocol/id-generator.ts";
import { RemoteEngine } from "../worker/remote-engine.ts";

export const KEY = "emq:{q}:stream:s";

export class StreamWorld {
  readonly ports = createTestPorts({ now: 1_750_000_000_000 });
  readonly engine = new RemoteEngine(this.ports);
  readonly streams = new Streams(this.engine.store);
  readonly #generateId = createIdGenerator({ node: 1, clock: () => this.ports.clock.now() });
  #seed = 1;

  /** An engine whose client clock differs from the server's by the current value of `skew`. */
  skewedEngine(skew: { ms: number }): RemoteEngine {
    const { ports } = this.otherEngine();
    const { clock } = ports;
    const skewed = { now: () => clock.now() + skew.ms, after: clock.after.bind(clock) };
    return new RemoteEngine({ ...ports, clock: skewed as unknown as typeof clock }, this.engine.store);
  }

  /** The connection of another process to the same server. */
  otherEngine(): RemoteEngine {
    this.#seed += 1;
    return new RemoteEngine(createTestPorts({ clock: this.ports.clock, seed: this.#seed }), this.engine.store);
  }

  consumer(
    handler: StreamHandler,
    options: Partial<StreamConsumerOptions> = {},
    engine: RemoteEngine = this.engine,
  ): StreamConsumerCore {
    const lease = { engine, release: () => Promise.resolve() };
    return new StreamConsumerCore("q", "s", handler, lease, { group: "g", from: "start", ...options });
  }

  async append(...names: string[]): Promise<string[]> {
    const drafts = names.map((n) => ({ id: this.#generateId("EVT"), fields: { n } }));
    await this.streams.appendMany("q", "s", drafts);
    return drafts.map(({ id }) => id);
  }

  async pending(group = "g"): Promise<number> {
    return Number(((await this.engine.store.command(["XPENDING", KEY, group])) as unknown[])[0]);
  }

  async run(...parts: string[]): Promise<unknown> {
    return await this.engine.store.command(parts);
  }

  advance(ms: number): Promise<void> {
    return this.ports.clock.advance(ms);
  }
}
