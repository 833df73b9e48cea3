/** A shop with two tenants, whose orders are charged, and refunded by a job in another queue. */

import { defineQueue, typed, UnrecoverableError } from "../../../../src/index.ts";
import type { TestWorld } from "../../../../src/integrations/testing/index.ts";

const data = typed<{ tenant: string }>();
const lane = ({ tenant }: { tenant: string }) => tenant;
const tags = ({ tenant }: { tenant: string }) => [`org:${tenant}`];

export const ORDERS = defineQueue("orders", {
  workflows: {
    order: { data, messages: { approve: typed() } },
    blocked: { data, opts: { attempts: 2 }, ifExhausted: "block" },
  },
  lane,
  tags,
});
export const MAIL = defineQueue("mail", {
  jobs: {
    send: { data },
    bounce: { data, opts: { backoff: "1d" } },
    reject: { data },
    refund: { data, opts: { delay: "1h" } },
  },
  lane,
  tags,
  history: { age: "30d" },
});

/** `declined` are the tenants whose undo fails. */
export function openShop(world: Pick<TestWorld, "worker" | "queue" | "advance">, declined: readonly string[] = []) {
  const ledger: string[] = [];
  const orderHandlers = ORDERS.handlers({
    async order({ data: own }, { step }) {
      await step.run("charge", () => void ledger.push(`charge ${own.tenant}`), {
        async undo() {
          if (declined.includes(own.tenant)) throw new UnrecoverableError("Card closed");
          await step.add("refund", MAIL.job("refund", own));
        },
      });
      await step.wait("approve");
    },
    blocked: (_, { step }) => step.run("ship", () => Promise.reject(new Error("No carrier for ada@example.com"))),
  });
  const mailHandlers = MAIL.handlers({
    send() {},
    bounce: () => Promise.reject(new Error("Mailbox full: ada@example.com")),
    reject: () => Promise.reject(new UnrecoverableError("No such user: ada@example.com")),
    refund: ({ data: own }) => void ledger.push(`refund ${own.tenant}`),
  });
  const workers = [world.worker(ORDERS, orderHandlers), world.worker(MAIL, mailHandlers)];
  const [orders, mail] = [world.queue(ORDERS), world.queue(MAIL)];

  /** Gives a tenant a job in every group but the running ones. */
  async function seed(tenant: string) {
    const order = await orders.add("order", { tenant });
    await orders.add("blocked", { tenant });
    for (const name of ["send", "bounce", "reject"] as const) await mail.add(name, { tenant });
    await mail.add("send", { tenant }, { delay: "7d" });
    await world.advance("1m");
    return order.id;
  }
  return { orders, mail, workers, ledger, seed };
}
