/** The shop's definition and handlers, which are set to die in an outage. Their times are scaled down. */

import type * as Api from "../../../../src/index.ts";
import type { Order } from "./generator.ts";
import type { Ledger } from "./ledger.ts";

export type Shop = ReturnType<typeof defineShop>;

export function defineShop({ defineQueue, typed }: typeof Api, name: string, unitMs: number) {
  const setting = { ifExhausted: "dead" } as const;
  const [data, empty] = [typed<Order>(), typed<undefined>()];
  return defineQueue(name, {
    workflows: {
      order: {
        ...setting,
        data,
        messages: { approve: empty, expire: empty, status: empty },
        replies: { status: typed<string>() },
      },
      charge: { ...setting, data, result: typed<string>() },
    },
    jobs: { ship: { data } },
    defaultJobOptions: { attempts: 3, backoff: 2 * unitMs },
  });
}

/** `outside` throws once the worker's process has crashed, so that its leftover code has no effects. */
export function shopHandlers(shop: Shop, outside: () => Ledger, unitMs: number) {
  const limit = { undoAttempts: 3 };
  const withDatabase: Api.Middleware<{ runFrom: number }> = (_job, _context, next) => {
    outside().reach("database");
    return next({ runFrom: outside().entries.length });
  };
  const charge = (id: string, runFrom: number) =>
    [
      "charge",
      ({ key }: Api.StepContext) => outside().charge(id, key, runFrom),
      { ...limit, undo: ({ stepKey }: { stepKey: string }) => outside().refund(id, stepKey) },
    ] as const;
  return shop.handlers(
    {
      charge: ({ data }, { step, runFrom }) => step.run(...charge(data.id, runFrom)),
      ship: (job) => outside().ship(job.data.id, job.id),
      async order({ data: order }, { step, children, runFrom }) {
        const { id } = order;
        const isApproved = async () => {
          for (let turn = 0; ; turn++) {
            const message = await step.wait(`review-${turn}`, { for: ["approve", "expire", "status"] });
            if (message.name !== "status") return message.name === "approve";
            await step.reply(`status-${turn}`, message, "open");
          }
        };
        if (order.approval === "before the charge" && !(await isApproved())) return;
        if (order.charge === "run") await step.run(...charge(id, runFrom));
        else
          await step.call("charge", shop.job("charge", order), {
            ...limit,
            undo: ({ result }) => outside().refund(id, result!),
          });
        if (order.approval === "after the charge" && !(await isApproved())) return await step.rollback("expired");
        await step.sleep("pack", 2 * unitMs);
        if (order.ship === "run") await step.run("ship", ({ key }) => outside().ship(id, key));
        else if (order.ship === "call" && order.givesUp) {
          try {
            await step.call("ship", shop.job("ship", order));
          } catch {
            await step.rollback("no parcel");
            return outside().record(id, "given up");
          }
        } else if (order.ship === "call") await step.call("ship", shop.job("ship", order));
        else await children.run({ parcel: shop.job("ship", order) });
        await step.run("invoice", ({ key }) => outside().invoice(id, key), { attempts: 1000, backoff: 20 * unitMs });
        await step.sleep("deliver", 3 * unitMs);
        if (order.stumbles) stumbleOnce(outside(), id);
      },
    },
    { use: [withDatabase] },
  );
}

function stumbleOnce(ledger: Ledger, order: string): void {
  if (ledger.find(order, "invoiced") < ledger.healedAt || ledger.has(order, "stumbled")) return;
  ledger.record(order, "stumbled");
  throw new Error("ECONNRESET");
}
