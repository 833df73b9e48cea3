/** The definitions and handlers of a program. Only their times differ from the default options. */

import type * as Api from "../../../src/index.ts";
import type { Item, Program } from "./generator.ts";
import type { Ledger } from "./ledger.ts";

export interface Setting {
  readonly api: typeof Api;
  readonly prefix: string;
  readonly unitMs: number;
  readonly program: Program;
}

export function defineShop({ api: { defineQueue, typed }, prefix, unitMs, program }: Setting) {
  const [item, backoff] = [{ data: typed<Item>() }, 2 * unitMs];
  const removeOnFail = program.retention && { age: { age: "1s" }, count: { count: 1 } }[program.retention];
  return {
    orders: defineQueue(`${prefix}orders`, {
      workflows: { order: {}, item },
      jobs: { charge: item, ship: item, spoilt: { opts: { attempts: 1 } } },
      defaultJobOptions: { backoff, ...(removeOnFail && { removeOnFail }) },
    }),
    printing: defineQueue(`${prefix}printing`, { jobs: { label: item }, defaultJobOptions: { attempts: 2, backoff } }),
  };
}

/** What one worker process can reach. `outside` throws once it has crashed, so its leftover code has no effects. */
interface Surroundings {
  readonly outside: () => Ledger;
  readonly sleep: (ms: number) => Promise<void>;
}

export function shopHandlers(setting: Setting, { outside, sleep }: Surroundings) {
  const { api, unitMs, program } = setting;
  const { orders, printing } = defineShop(setting);

  function charge(item: Item, { step }: Api.Context): Promise<unknown> {
    const refund = (key: string) => outside().reverse("charged", "refunded", item.name, key);
    if (item.charge === "call")
      return step.call(`charge-${item.name}`, orders.job("charge", item), { undo: ({ result }) => refund(result) });
    return step.run(`charge-${item.name}`, ({ key }) => outside().record("charged", item.name, key), {
      undo: ({ stepKey }) => refund(stepKey),
    });
  }

  function handOver({ name, isRejected }: Item, key: string): void {
    if (!isRejected) outside().record("shipped", name, key);
    outside().reach("carrier");
    if (!isRejected) return;
    outside().record("rejected", name);
    throw new api.UnrecoverableError("No such address");
  }

  async function deliver(item: Item, { step, children }: Api.Context): Promise<void> {
    const { name, pack, label, ship } = item;
    if (pack.by === "sleep") await step.sleep(`pack-${name}`, `${pack.units * unitMs}ms`);
    else await step.run(`pack-${name}`, () => sleep(pack.units * unitMs));
    const child = printing.job("label", item, label?.attemptsIn === "call" ? { attempts: 2 } : {});
    if (label?.by === "call") await step.call(`label-${name}`, child);
    if (label?.by === "children.run") await children.run({ [`label-${name}`]: child });
    outside().record("reached its shipment", name);
    const [stepName, commit] = [`ship-${name}`, { commit: true }];
    const send = ({ key }: Api.StepContext) => handOver(item, key);
    const undo = ({ stepKey }: { stepKey: string }) => outside().reverse("shipped", "recalled", name, stepKey);
    if (ship === "shielded") await step.shield((step) => step.run(stepName, send, commit));
    else if (ship === "shielded call")
      await step.shield((step) => step.call(stepName, orders.job("ship", item), commit));
    else await step.run(stepName, send, ship === "recallable" ? { ...commit, undo } : commit);
  }

  async function sell(item: Item, context: Api.Context): Promise<void> {
    await charge(item, context);
    await deliver(item, context);
  }

  async function sellAll(context: Api.Context): Promise<void> {
    const { items, layout } = program;
    const call = (item: Item) => context.step.call(`item-${item.name}`, orders.job("item", item));
    if (layout === "parallel") await Promise.all(items.map((item) => sell(item, context)));
    if (layout === "a child for each") await Promise.all(items.map(call));
    if (layout === "sequence") for (const item of items) await sell(item, context);
    if (layout !== "charges first") return;
    for (const item of items) await charge(item, context);
    for (const item of items) await deliver(item, context);
  }

  async function order(_: unknown, context: Api.Context): Promise<void> {
    const { step } = context;
    const { van, hasReceipt } = program;
    const effect = (service: "mail" | "cloud", fact: "mailed" | "gave back") => () => {
      outside().reach(service);
      outside().record(fact);
    };
    if (van !== undefined) await step.run("rent", () => outside().record("rented"));
    try {
      if (hasReceipt) void step.run("receipt", effect("mail", "mailed"));
      await sellAll(context);
    } finally {
      if (van === "after a login") outside().reach("cloud");
      const options = { commit: van === "shielded commit" };
      if (van !== undefined) await step.shield((step) => step.run("give-back", effect("cloud", "gave back"), options));
    }
    outside().record("returned");
  }

  return [
    [
      orders,
      orders.handlers({
        order,
        item: ({ data }, context) => sell(data, context),
        charge({ id, data }) {
          outside().record("charged", data.name, id);
          return id;
        },
        ship: ({ id, data }) => handOver(data, id),
        spoilt: () => Promise.reject(new Error("Spoilt")),
      }),
    ],
    [printing, printing.handlers({ label: () => outside().reach("printer") })],
  ] as const;
}
