/** A shop with tenants on virtual time. Its orders charge, and then wait for a message. */

import {
  type AcrossQueuesOptions,
  acrossQueues,
  defineQueue,
  type Erasure,
  type NotErased,
  type Tenant,
  typed,
  UnrecoverableError,
} from "../../../../src/index.ts";
import { dumpQueues } from "../../../checkers/tenants/store-dump.ts";
import { errorOf } from "../../../support/errors.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

export interface Data {
  readonly tenant: string;
  /** How an order gives its charge back. Default: with an undo. */
  readonly refund?: "job" | "shield" | "broken" | "never";
}

export const OWNED = { lane: ({ tenant }: Data) => tenant, tags: ({ tenant }: Data) => [`t:${tenant}`] };
export const ACME = { tenant: "acme" };
export const GLOBEX = { tenant: "globex" };

export function tenantsFixture() {
  const world = openWorld({ checkedQueue: "shop" });
  const data = typed<Data>();
  const shop = defineQueue("shop", {
    jobs: { mail: { data } },
    workflows: { order: { data, messages: { ship: typed() } } },
    ...OWNED,
  });
  /** No worker runs its jobs, unless a test starts one. */
  const payments = defineQueue("payments", { jobs: { refund: { data } }, ...OWNED });
  const pages = defineQueue("pages", { jobs: { page: {} } });
  const ledger: string[] = [];
  const handlers = shop.handlers({
    mail: (job) => void ledger.push(`mail ${job.data.tenant}`),
    async order(job, { step }) {
      const { tenant, refund = "undo" } = job.data;
      const giveBack = () => void ledger.push(`refund ${tenant}`);
      const undo = {
        undo: giveBack,
        job: () => step.add("refund", payments.job("refund", job.data)),
        broken: () => Promise.reject(new UnrecoverableError("refused")),
      }[refund as string];
      await step.run("charge", () => 30, undo && { undo });
      try {
        await step.wait("ship");
      } finally {
        if (refund === "shield") await step.shield((shielded) => shielded.run("by-hand", giveBack));
      }
    },
  });
  const queue = world.queue(shop);
  return {
    world,
    shop,
    payments,
    pages,
    queue,
    ledger,
    start: () => world.worker(shop, handlers, { concurrency: 5 }).on("failed", () => {}),
    across: (tenant: Tenant, options: AcrossQueuesOptions = {}) =>
      acrossQueues(tenant, { connection: world.connection, ...options }),
    /** Adds an order, and runs it until it waits. */
    async order(this: void, order: Data) {
      const { id } = await queue.add("order", order);
      await world.advance(10);
      return id;
    },
    /** The keys that have this text in their name or content. */
    keysWith: async (text: string) =>
      (await dumpQueues(world.connection, ["shop", "payments", "pages"])).filter((line) => line.includes(text)),
  };
}

/** The details of the error `not_erased`, with its code and message. */
export async function notErased(call: Promise<unknown>) {
  const { code, message, details } = await errorOf(call);
  return { code, message, ...(details as unknown as Erasure & NotErased) };
}
