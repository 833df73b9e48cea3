/** The code of a program, and the ledger of what it has done. */

import type { Context, Handler, JobOptions, Queue } from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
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

const MISTAKES: Readonly<Record<Program["mistake"], (tools: Tools) => Promise<unknown>>> = {
  async "no store"({ build }) {
    await using queue = new build.api.Queue("audit");
    await queue.add("note", {});
  },
  timestamp: ({ tenants }) => tenants.add("sync", {}, { delay: Date.UTC(2030, 0) }),
  rate: ({ tenants }) => tenants.setLimits({ rate: { max: 10, duration: 60 } }),
  "lane conflict": ({ tenants }) => tenants.add("sync", {}, { deduplication: { id: "sync", policy: "singleton" } }),
  idempotencyKey: ({ tenants }) => tenants.add("sync", {}, { idempotencyKey: "sync" } as JobOptions),
  "count of lanes": async ({ tenants }) => Reflect.get(await tenants.getJobCounts(), "lanes") as unknown,
};

/** Returns the handlers of the workflows `order` and `fulfil`, and of the plain job `pack`. */
export function handlersOf(program: Program, ledger: Ledger, tools: Tools): Record<string, Handler> {
  const own = program.ownAttempts === undefined ? {} : { attempts: program.ownAttempts };
  const effect = (name: string) => () => void ledger.effects.push(name);
  const job = (name: string, opts: JobOptions) => ({ queueName: "packing", name, data: {}, opts });

  async function work(): Promise<void> {
    if (ledger.isCorrected) return;
    ledger.callTimes.push(tools.now());
    let making = MISTAKES[program.mistake](tools);
    for (let count = 0; count < program.wrappers; count++)
      making = making.catch((cause: unknown) => Promise.reject(new Error("Could not pack", { cause })));
    await making;
  }

  const places: Record<Program["place"], (context: Context) => Promise<unknown>> = {
    step: ({ step }) => step.run("pack", work, own),
    "parallel step": ({ step }) => Promise.all([step.run("pack", work, own), step.sleep("dry", "1m")]),
    "between steps": work,
    "called job": ({ step }) => step.call("pack", job("pack", own)),
    child: ({ children }) => children.run({ pack: job("pack", own) }),
    "called workflow": ({ step }) => step.call("fulfil", job("fulfil", {})),
  };

  return {
    async order(_, context) {
      const { step } = context;
      if (program.hasVersion) await step.version(1);
      await step.run("charge", effect("charge"), { undo: effect("refund") });
      await places[program.place](context);
      await step.run("ship", effect("ship"));
    },
    fulfil: (_, context) => places.step(context),
    pack: work,
  };
}
