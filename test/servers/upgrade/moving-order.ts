/** One order on virtual time, which an export moves from one release to another. */

import { onTestFinished } from "vitest";
import type { Context, DurationInput, Handler } from "../../../src/index.ts";
import type { Build } from "./release.ts";

/** Returns a function that has the effect `name`, unless its provider is down. */
export type Act = (name: string) => () => void;
export type Part = (context: Context, act: Act) => unknown;
export type Shop = Awaited<ReturnType<typeof openShop>>;

/** The order `o` in one release. With `from`, it continues that shop's order. */
export async function openShop(build: Build, from?: { effects: string[]; now: number; chunks: Uint8Array[] }) {
  const world = build.testing.createTestWorld(from === undefined ? {} : { now: from.now, seed: 7 });
  onTestFinished(() => world.close());
  const { connection } = world;
  const queue = world.queue("orders");
  if (from === undefined) await queue.add("order", {}, { jobId: "o" });
  else await build.api.importQueues(() => from.chunks, { connection });
  const effects = from?.effects ?? [];
  const down = new Set<string>();
  const act: Act = (name) => () => {
    if (down.has(name)) throw new Error(`${name} is down`);
    effects.push(name);
  };
  const pass = (time: DurationInput) => world.clock.advance(time);
  let worker: { close(): Promise<unknown> } | undefined;
  const stop = () => Promise.all([worker?.close(), pass("1m")]);
  return {
    queue,
    effects,
    down,
    pass,
    stop,
    job: async () => (await queue.getJob("o"))!,
    async deploy(code: Part) {
      await stop();
      const order: Handler = (_job, context) => code(context, act);
      worker = world.worker("orders", { order, pack: act("pack") }, { removeOnComplete: false });
      await pass("1m");
    },
    async exported() {
      await stop();
      const chunks: Uint8Array[] = [];
      for await (const chunk of build.api.exportQueues({ connection, queues: ["orders"] })) chunks.push(chunk);
      return { effects, now: world.clock.now(), chunks };
    },
  };
}
