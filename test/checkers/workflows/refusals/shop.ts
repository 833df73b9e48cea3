/** The code of a program, and the ledger of what it has done. */

import { z } from "zod";
import type { Handler, JobOptions, Queue, WorkerJob } from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import { packIn } from "../packing.ts";
import type { Program } from "./generator.ts";

export interface Ledger {
  isCorrected: boolean;
  readonly effects: string[];
  /** When the work with the mistake was called. */
  readonly callTimes: number[];
}

/** What the mistakes are made with. The definition of `tenants` has a `lane`. */
export interface Tools {
  readonly build: Build;
  readonly tenants: Queue;
  now(): number;
}

/** The data of an order. It is stored without `total`. */
export class Cart {
  readonly prices = [20, 22];

  get total(): number {
    return this.prices.reduce((sum, price) => sum + price);
  }
}

const IN_CENTS = z.object({ prices: z.array(z.number().transform((euros) => euros * 100)) });

/** The workers' schemas for the mistake `transform`. */
export const CONVERTING_SCHEMAS = { order: IN_CENTS, fulfil: IN_CENTS, pack: IN_CENTS };

const MISTAKES: Readonly<Record<Program["mistake"], (tools: Tools, job: WorkerJob) => Promise<unknown>>> = {
  async "no store"({ build }) {
    await using queue = new build.api.Queue("audit");
    await queue.add("note", {});
  },
  timestamp: ({ tenants }) => tenants.add("sync", {}, { delay: Date.UTC(2030, 0) }),
  rate: ({ tenants }) => tenants.setLimits({ rate: { max: 10, duration: 60 } }),
  "lane conflict": ({ tenants }) => tenants.add("sync", {}, { deduplication: { id: "sync", policy: "singleton" } }),
  idempotencyKey: ({ tenants }) => tenants.add("sync", {}, { idempotencyKey: "sync" } as JobOptions),
  "count of lanes": async ({ tenants }) => Reflect.get(await tenants.getJobCounts(), "lanes") as unknown,
  transform: (_, job) => job.updateData(job.data),
  "lost part": async (_, { data }) => await Promise.resolve((data as Cart).total),
};

/** Returns the handlers of the workflows `order` and `fulfil`, and of the plain job `pack`. */
export function handlersOf(program: Program, ledger: Ledger, tools: Tools): Record<string, Handler> {
  const { place, ownAttempts, reaction } = program;
  const effect = (name: string) => () => void ledger.effects.push(name);

  function reactTo(cause: unknown): never {
    if (reaction === undefined) throw cause;
    if (reaction === "own error") throw new Error("Card declined");
    throw new tools.build.api.UnrecoverableError("Card declined", reaction === "rejection" ? {} : { cause });
  }

  async function work(job: WorkerJob): Promise<void> {
    if (ledger.isCorrected) return;
    ledger.callTimes.push(tools.now());
    let making = MISTAKES[program.mistake](tools, job);
    for (let count = 0; count < program.wrappers; count++)
      making = making.catch((cause: unknown) => Promise.reject(new Error("Could not pack", { cause })));
    await making.catch(reactTo);
  }

  const packing = (job: WorkerJob) => ({ work: () => work(job), ownAttempts, data: job.data });
  return {
    async order(job, context) {
      const { step } = context;
      if (program.hasVersion) await step.version(1);
      await step.run("charge", effect("charge"), { undo: effect("refund") });
      await (place === "between steps" ? work(job) : packIn(place, context, packing(job)));
      await step.run("ship", effect("ship"));
    },
    fulfil: (job, context) => packIn("step", context, packing(job)),
    pack: work,
  };
}
