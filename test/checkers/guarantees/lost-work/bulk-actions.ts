/**
 * Offboards a tenant with repeated bulk actions, while undos and shields add refunds. Some of the tenant's jobs were
 * added by name. No refund may be lost, and no other job of the tenant may run.
 */

import type * as Api from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import type { Check } from "../../runner/checker.ts";
import { Draw } from "../../runner/draw.ts";
import { runnerOf } from "../../runner/runner.ts";

const TENANTS = ["gone", "stays"] as const;
const REFUNDS = ["step.add", "queue.add", "shielded call", "through a workflow"] as const;
const WAITING = ["pending", "scheduled"] as const;

interface Data {
  readonly tenant: string;
  readonly n: number;
  readonly refund?: (typeof REFUNDS)[number];
}

const SWEEPS = {
  cancelJobs: (queue, filter) => queue.cancelJobs(filter),
  removeJobs: (queue, filter) => queue.removeJobs({ ...filter, state: WAITING }),
  async drain(queue, filter) {
    await queue.lane("gone").drain();
    await queue.removeJobs({ ...filter, state: "scheduled" });
  },
  async clean(queue, filter) {
    await queue.clean({ state: "pending", lane: "gone" });
    await queue.removeJobs({ ...filter, state: "scheduled" });
  },
} satisfies Record<string, (queue: Api.Queue, filter: Api.JobFilter) => Promise<unknown>>;

function programOf(seed: number) {
  const { chance, oneOf, times } = new Draw(seed, 1);
  return {
    seed,
    filter: oneOf<Api.JobFilter>({ lane: "gone" }, { tag: "t:gone" }),
    refundDelayMs: oneOf(0, 60_000),
    orders: times(2, 6, () => ({ tenant: oneOf(...TENANTS), refund: oneOf(...REFUNDS), isByName: chance() })),
    mails: times(4, 12, () => ({ tenant: oneOf(...TENANTS), isByName: chance(), delay: oneOf(0, 60_000) })),
    sweeps: times(1, 3, () => oneOf("cancelJobs", "removeJobs", "drain", "clean")),
  };
}

export const bulkActions = runnerOf({ generate: programOf, play });

async function play(program: ReturnType<typeof programOf>, { api, testing }: Build, check: Check): Promise<void> {
  await using world = testing.createTestWorld();
  const rules = { lane: ({ tenant }: Data) => tenant, tags: ({ tenant }: Data) => [`t:${tenant}`] };
  const job = { data: api.typed<Data>() };
  const shop = api.defineQueue("shop", { workflows: { order: job, refund: job }, ...rules });
  const bank = api.defineQueue("bank", {
    jobs: { pay: { ...job, opts: { delay: program.refundDelayMs } }, mail: job },
    ...rules,
  });
  const open = (source: unknown) => world.queue(source as string, { logger: SILENT });
  const [orders, payments] = [open(shop), open(bank)];
  const handlers = shop.handlers({
    async order({ data }, { step }) {
      const undo = async (): Promise<void> => {
        if (data.refund === "queue.add") await payments.add("pay", data);
        else if (data.refund === "step.add") await step.add("refund", bank.job("pay", data));
        else if (data.refund === "through a workflow") await step.add("refund", shop.job("refund", data));
      };
      await step.run("charge", () => {}, { undo });
      try {
        await step.sleep("ship", "30d");
      } finally {
        if (data.refund === "shielded call") await step.shield(() => step.call("refund", bank.job("pay", data)));
      }
    },
    refund: ({ data }, { step }) => step.call("pay", bank.job("pay", data)),
  });
  world.worker(shop, handlers, { logger: SILENT });
  for (const [n, { isByName, ...order }] of program.orders.entries())
    await (isByName ? open("shop") : orders).add("order", { ...order, n });
  for (const [n, { tenant, isByName, delay }] of program.mails.entries())
    await (isByName ? open("bank") : payments).add("mail", { tenant, n }, { delay });
  await world.advance(100);

  await orders.cancelJobs(program.filter);
  for (const sweep of program.sweeps) {
    await world.advance(100);
    for (const queue of [orders, payments]) await SWEEPS[sweep](queue, program.filter);
  }
  const ran = { pay: [] as number[], mail: [] as number[] };
  world.worker(bank, ({ name, data }) => void ran[name].push(data.n), { logger: SILENT });
  await world.advance("1h");

  for (const [n, { tenant }] of program.orders.entries())
    check(
      "each cancelled order is refunded once",
      ran.pay.filter((each) => each === n).length === Number(tenant === "gone"),
    );
  for (const [n, { tenant }] of program.mails.entries()) {
    if (tenant === "gone") check("no other job of the tenant runs", !ran.mail.includes(n));
    else check("other tenants' jobs run", ran.mail.includes(n));
  }
}
