/** A shop on virtual time that keeps no finished job in memory, and whose endings stay snapshots until `archive`. */

import { join } from "node:path";
import {
  Archiver,
  defineQueue,
  type JobFilter,
  type JobOptions,
  type JobSummary,
  type SearchOptions,
  typed,
  UnrecoverableError,
  type WorkerOptions,
} from "../../../../src/index.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

export function readsFixture(workerOptions: WorkerOptions = {}, policy = {}) {
  const world = openWorld({ checkedQueue: "shop" });
  const shop = defineQueue("shop", {
    jobs: { run: {}, bad: {} },
    workflows: { order: {}, chat: { messages: { go: typed(), other: typed() } }, parent: {}, refunded: {} },
    history: { age: "forever", ...policy },
  });
  const ledger: string[] = [];
  const carrier = { isDown: true };
  const ship = () => (carrier.isDown ? Promise.reject(new UnrecoverableError("no carrier")) : "parcel");
  const handlers = shop.handlers({
    run: ({ data }) => data,
    bad: ship,
    async order(job, { step }) {
      await step.run("charge", async () => {
        await job.log("charged");
        ledger.push("charge");
        return 30;
      });
      return await step.run("ship", ship);
    },
    async refunded(_, { step }) {
      await step.run("charge", () => void ledger.push("charge"), { undo: () => void ledger.push("refund") });
      return await step.run("ship", ship);
    },
    async chat(_, { step }) {
      await step.wait("go");
      return await step.run("ship", ship);
    },
    parent: (_, { step }) => step.call("child", shop.job("order", "child")),
  });
  const keepsNothing = { history: false, removeOnFail: true, workflowHistory: false } as const;
  const worker = world.worker(shop, handlers, { ...keepsNothing, ...workerOptions }).on("failed", () => {});
  const queue = world.queue(shop);
  const search = async (filter: JobFilter, options: SearchOptions = {}, between?: (page: number) => unknown) => {
    const jobs: JobSummary[] = [];
    let cursor: string | undefined;
    for (let pages = 1; ; pages++) {
      const page = await queue.searchJobs(filter, { ...options, cursor });
      jobs.push(...page.jobs);
      cursor = page.cursor;
      if (cursor === undefined) return jobs;
      await between?.(pages);
    }
  };
  return {
    world,
    shop,
    handlers,
    queue,
    worker,
    ledger,
    carrier,
    /** Reads all pages, and calls `between` after each but the last. */
    search,
    ids: async (...args: Parameters<typeof search>) => (await search(...args)).map(({ id }) => id),
    /** A client that sees only memory. */
    memory: world.queue(shop, { history: false }),
    /** A client whose database cannot be opened. */
    cutOff: () => world.queue(shop, { history: `sqlite:${join(tempFolder(), "missing", "history.db")}` }),
    /** Adds a job, and runs it as far as it gets. */
    async run(this: void, name: string, opts: JobOptions = {}, data: unknown = {}) {
      await worker.waitUntilReady();
      const { id } = await queue.add(name, data, opts);
      await world.drain();
      await world.advance(1);
      return id;
    },
    /** Turns the waiting snapshots into rows. */
    async archive(this: void) {
      await using archiver = new Archiver(shop, { connection: world.connection });
      await archiver.flush();
    },
  };
}

/** Where an ending is when a test reads it. */
export const PLACES = ["snapshot", "row"] as const;
