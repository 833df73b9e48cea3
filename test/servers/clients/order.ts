/** A Node.js workflow that charges a customer and then calls a job of the client under test. */

import { defineQueue, type JobOptions, Queue, Worker } from "../../../src/index.ts";
import { type ClientWorld, KEPT } from "../../support/worlds/client-world.ts";

export interface OrderOptions {
  /** The options of the called job. */
  readonly opts?: JobOptions;
  /** The options of its definition. */
  readonly defaults?: Pick<JobOptions, "attempts" | "backoff" | "removeOnFail">;
  /** The workflow's queue. The default is not the client's. */
  readonly queueName?: string;
  readonly ifExhausted?: "block" | "dead";
}

export interface Order {
  readonly id: string;
  /** The ID of the called job. */
  readonly child: string;
  /** Waits until the workflow has ended or is blocked, and says how. */
  ending(): Promise<unknown>;
  /** Deletes the workflow, as a trimmed or obliterated queue does, and leaves its child. */
  vanish(): Promise<void>;
  /** Cancels the workflow while it has no worker, so that nothing stops its child. */
  cancel(): Promise<void>;
}

/** Resolves once the workflow waits for its child. Call it before the client's worker starts. */
export async function startOrder(
  world: ClientWorld,
  name: string,
  data: unknown,
  { opts = {}, defaults = {}, queueName = "shop", ifExhausted = "block" }: OrderOptions = {},
): Promise<Order> {
  const shop = defineQueue(queueName, { workflows: { order: { ifExhausted } } });
  const models = defineQueue(world.queue.name, { jobs: { [name]: {} }, defaultJobOptions: defaults });
  let isRefunded = false;
  const refund = () => {
    isRefunded = true;
  };
  const handlers = shop.handlers({
    async order(_job, { step }) {
      await step.run("charge", () => {}, { undo: refund });
      return await step.call("predict", models.job(name, data, { ...KEPT, ...opts }));
    },
  });
  const worker = world.closing(new Worker(shop, handlers, world.options));
  const queue = world.closing(new Queue(shop, world.options));
  const { id } = await queue.add("order", {}, KEPT);
  const key = (type: string) => world.key(type, queueName);
  const children = async () => (await world.server.command("HKEYS", key(`job:${id}:children`))) as string[];
  await world.until(async () => (await children()).length > 0 && (await queue.getState(id)) !== "active");
  const [child] = await children();
  return {
    id,
    child: child!,
    async ending() {
      let job = await queue.getJob(id);
      await world.until(async () => {
        job = await queue.getJob(id);
        return job?.blocked !== undefined || job?.state === "completed" || job?.state === "dead";
      });
      if (job!.blocked !== undefined) return { blocked: job!.blocked.stopped, isRefunded };
      return job!.state === "dead" ? { state: "dead", isRefunded } : { result: await job!.result(), isRefunded };
    },
    async vanish() {
      await worker.close();
      await queue.remove(id, { removeChildren: false, force: true });
    },
    async cancel() {
      await worker.close();
      await world.script("job/cancel", [key(`job:${id}`), key("active"), key("")], id, "not needed");
    },
  };
}
