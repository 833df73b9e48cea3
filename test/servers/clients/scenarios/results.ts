/** Finished work is never repeated because of its result (docs/guide/results.md and workflow-failures.md). */

import { defineQueue, FlowProducer, type Handler, Queue, Worker } from "../../../../src/index.ts";
import { HOUR, KEPT } from "../../../support/worlds/client-world.ts";
import { isLost } from "../../../unit/features/payload/lossy-values.ts";
import { startOrder } from "../order.ts";
import type { Scenario } from "../scenario.ts";

const ONCE = { state: "completed", runs: 1 };
const NO_RESULT = { ...ONCE, result: "lost" };

/** Replaces the stand-in of a result that could not be stored, which cannot be compared. */
export const shownResult = (result: unknown) =>
  isLost(() => (result as { id: unknown } | undefined)?.id) ? "lost" : result;

const RETENTIONS = [
  [{}, "deleted"],
  [{ keepResult: HOUR }, "result kept"],
  [KEPT, "kept"],
  [{ removeOnComplete: true }, "deleted"],
  [{ removeOnComplete: 100 }, "kept"],
  [{ removeOnComplete: { count: 100 } }, "kept"],
  [{ removeOnComplete: { age: "1h" } }, "kept for a time"],
  [{}, "deleted"],
] as const;

export const RESULTS: readonly Scenario[] = [
  ...[false, true].map(
    (queueKeeps): Scenario => ({
      title: `jobs that finish together each follow their own retention, or else ${queueKeeps ? "the queue's" : "none"}`,
      expected: RETENTIONS.map(([opts, fate]) =>
        queueKeeps && !("removeOnComplete" in opts) ? "kept" : (fate as string),
      ),
      async run(world) {
        if (queueKeeps) await world.server.command("HSET", world.key("meta"), "keep_n", "100");
        const jobs = await world.queue.addBulk(RETENTIONS.map(([opts], data) => ({ name: "echo", data, opts })));
        world.work({ concurrency: 4 });
        const fates = [];
        for (const [at, { id }] of jobs.entries()) {
          const { state } = await world.outcome(id);
          const expires = (await world.server.command("ZSCORE", world.key("expiry"), id)) !== null;
          if ((await world.queue.result(id).catch(String)) !== at) fates.push("deleted");
          else fates.push(state === "absent" ? "result kept" : expires ? "kept for a time" : "kept");
        }
        return fates;
      },
    }),
  ),
  {
    title: "a result reaches the caller unchanged",
    expected: { text: "żółw 🐢", list: [1, 0.5, null, true] },
    async run(world) {
      const job = await world.queue.add("echo", { text: "żółw 🐢", list: [1, 0.5, null, true] }, KEPT);
      world.work();
      await world.outcome(job.id);
      return await job.result();
    },
  },
  {
    title: "a job whose result cannot be encoded, or is too large, completes without it",
    expected: { cycle: NO_RESULT, nan: NO_RESULT, large: NO_RESULT },
    async run(world) {
      world.work();
      const returning = async (value: string) => {
        const job = await world.queue.add("value", value, { ...KEPT, backoff: 1 });
        return { ...(await world.outcome(job.id)), result: await job.result().then(shownResult, String) };
      };
      return { cycle: await returning("cycle"), nan: await returning("nan"), large: await returning("large") };
    },
  },
  {
    title: "bytes stay bytes, at any depth",
    expected: { files: [Buffer.from("%PDF")] },
    async run(world) {
      const job = await world.queue.add("echo", { files: [Buffer.from("%PDF")] }, KEPT);
      world.work();
      return await job.result();
    },
  },
  {
    title: "a called job whose result cannot be stored completes, and blocks its workflow without undoing it",
    expected: [ONCE, { blocked: "unstorable", isRefunded: false }],
    async run(world) {
      const { child, ending } = await startOrder(world, "value", "cycle", { opts: { backoff: 1 } });
      world.work();
      return [await world.outcome(child), await ending()];
    },
  },
  {
    title: "a workflow that does not block fails if the result of its call cannot be stored",
    expected: [ONCE, { state: "dead", isRefunded: true }],
    async run(world) {
      const { child, ending } = await startOrder(world, "value", "cycle", { ifExhausted: "dead" });
      world.work();
      return [await world.outcome(child), await ending()];
    },
  },
  {
    title: "a flow's parent runs although its child's result cannot be stored",
    expected: ["lost"],
    async run(world) {
      const { job } = await world.closing(new FlowProducer(world.options)).add({
        name: "total",
        queueName: "reports",
        opts: { ...KEPT, attempts: 1 },
        children: [{ name: "value", data: "cycle", queueName: world.queue.name, opts: { backoff: 1 } }],
      });
      const total: Handler = async (_job, { children }) =>
        (await children.results()).map(({ result }) => shownResult(result));
      world.closing(new Worker("reports", { total }, world.options));
      world.work();
      return await job.result();
    },
  },
  {
    title: "children.run in a blocking workflow goes on after a result that cannot be stored",
    expected: "lost",
    async run(world) {
      const shop = defineQueue("shop", { workflows: { order: { ifExhausted: "block", opts: { attempts: 1 } } } });
      const models = defineQueue(world.queue.name, { jobs: { value: {} } });
      const handlers = shop.handlers({
        async order(_job, { children }) {
          return shownResult((await children.run({ only: models.job("value", "cycle") })).only);
        },
      });
      world.closing(new Worker(shop, handlers, world.options));
      const queue = world.closing(new Queue(shop, world.options));
      const job = await queue.add("order", {}, KEPT);
      world.work();
      const blocked = async () => (await queue.getJob(job.id))?.blocked;
      await world.until(async () => (await job.getState()) === "completed" || (await blocked()) !== undefined);
      return (await blocked())?.message ?? (await job.result());
    },
  },
];
