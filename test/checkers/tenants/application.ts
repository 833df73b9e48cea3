/** The definitions and handlers of a program. Its jobs put their tenant's name wherever a job can store something. */

import type * as Api from "../../../src/index.ts";
import type { Keeping, Program, Work } from "./generator.ts";

export interface Setting {
  readonly api: typeof Api;
  readonly prefix: string;
  readonly unitMs: number;
  readonly program: Program;
}

/** What the outside world has seen of a job. */
export type Fact = "mailed" | "charged" | "shipped" | "refunded" | "imported" | "read a page";

/** What one worker process can reach. `record` throws once it has crashed, so that its leftover code has no effects. */
export interface Surroundings {
  readonly record: (fact: Fact, work: Work) => void;
  /** Notes a job that an error must name as long as the work's charge is open. */
  readonly owes: (id: string, work: Work) => void;
  readonly sleep: (ms: number) => Promise<void>;
}

/** Unique to a job. */
export function secretOf({ tenant, number }: Pick<Work, "tenant" | "number">): string {
  return `${tenant}#${number}#`;
}

export function defineApplication({ api: { defineQueue, typed }, prefix, unitMs, program }: Setting) {
  const work = { data: typed<Work>() };
  const owned = { lane: ({ tenant }: Work) => tenant, tags: ({ tenant }: Work) => [`t:${tenant}`, `of-${tenant}`] };
  const settings = (keeping: Keeping) => ({
    ...((keeping === "history" || keeping === "both") && { history: { age: "400d" as const } }),
    defaultJobOptions: { backoff: unitMs, ...(keeping !== "nowhere" && { keepResult: "1h" as const }) },
  });
  const { keeping } = program;
  return {
    orders: defineQueue(`${prefix}orders`, {
      jobs: { mail: work, import: work },
      workflows: { order: { ...work, messages: { status: typed<string>(), ship: typed() } } },
      ...owned,
      ...settings(keeping.orders),
    }),
    pages: defineQueue(`${prefix}pages`, { jobs: { page: work }, ...settings(keeping.pages) }),
    payments: defineQueue(`${prefix}payments`, { jobs: { refund: work }, ...owned, ...settings(keeping.payments) }),
  };
}

/** The arguments of each worker, without its connection. */
export function workersOf(setting: Setting, { record, owes, sleep }: Surroundings) {
  const { api, unitMs, program } = setting;
  const { orders, pages, payments } = defineApplication(setting);
  const pageOf = (work: Work) => pages.job("page", { ...work, depth: work.depth - 1, end: "completes" });
  const refundOf = (work: Work) => payments.job("refund", { ...work, end: "completes" });

  async function perform(job: Api.WorkerJob<Work>, context: Api.Context): Promise<string> {
    const secret = secretOf(job.data);
    await job.log(`log ${secret}`);
    await job.updateProgress(`progress ${secret}`);
    if (program.keeping.orders !== "nowhere") await context.output(`output ${secret}`);
    await sleep(job.data.units * unitMs);
    if (job.data.end === "fails") throw new api.UnrecoverableError(`error ${secret}`);
    return `result ${secret}`;
  }

  const withPages = (fact: Fact) => async (job: Api.WorkerJob<Work>, context: Api.Context) => {
    if (job.data.depth > 0) await context.children.run({ left: pageOf(job.data), right: pageOf(job.data) });
    record(fact, job.data);
    return await perform(job, context);
  };

  function undoOf(work: Work, step: Api.Context["step"]) {
    return {
      undo: () => record("refunded", work),
      "added job": async () => owes(await step.add("refund", refundOf(work)), work),
      "called job": undefined,
      broken: () => Promise.reject(new api.UnrecoverableError("The provider refuses")),
      shield: undefined,
    }[work.refund];
  }

  async function order(job: Api.WorkerJob<Work>, context: Api.Context): Promise<string> {
    const { step } = context;
    const work = job.data;
    const undo = undoOf(work, step);
    owes(job.id, work);
    let isShipped = false;
    try {
      await step.run("charge", () => record("charged", work), undo && { undo });
      if (work.depth > 0) await step.call("page", pageOf(work));
      if (work.end === "waits") {
        await step.reply("answer", await step.wait("status"), `reply ${secretOf(work)}`);
        await step.wait("ship");
      }
      const result = await step.run("pack", () => perform(job, context));
      await step.run("ship", () => record("shipped", work), { commit: true });
      isShipped = true;
      return result;
    } finally {
      if (work.refund === "shield" && !isShipped)
        await step.shield((step) => step.run("by-hand", () => record("refunded", work)));
      if (work.refund === "called job" && !isShipped) await step.shield((step) => step.call("call", refundOf(work)));
    }
  }

  async function refund(job: Api.WorkerJob<Work>, context: Api.Context): Promise<string> {
    const result = await perform(job, context);
    record("refunded", job.data);
    return result;
  }

  const retention = (keeping: Keeping) =>
    keeping === "memory" || keeping === "both"
      ? { removeOnComplete: false }
      : { removeOnComplete: true, removeOnFail: true, workflowHistory: false as const };
  const { keeping } = program;
  const orderHandlers = { mail: withPages("mailed"), import: withPages("imported"), order };
  return [
    [orders, orders.handlers(orderHandlers), retention(keeping.orders)],
    [pages, pages.handlers({ page: withPages("read a page") }), retention(keeping.pages)],
    [payments, payments.handlers({ refund }), retention(keeping.payments)],
  ] as const;
}
