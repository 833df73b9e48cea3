/** One stream on one store, with any number of consumers, on virtual time. */

import { Streams } from "../../../../src/features/stream/stream-commands.ts";
import { StreamConsumerCore } from "../../../../src/features/stream/stream-consumer.ts";
import type { StreamHandler } from "../../../../src/features/stream/stream-events.ts";
import type { StreamConsumerOptions } from "../../../../src/features/stream/stream-options.ts";
import { createIdGenerator } from "../../../../src/protocol/id-generator.ts";
import type { RemoteEngine } from "../worker/remote-engine.ts";
import { VirtualWorld } from "../worker/virtual-world.ts";

export const KEY = "emq:{q}:stream:s";

export class StreamWorld extends VirtualWorld {
  readonly streams = new Streams(this.engine.store);
  readonly #generateId = createIdGenerator({ node: 1, clock: () => this.ports.clock.now() });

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
}
