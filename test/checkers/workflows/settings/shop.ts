/** The code of a program, and the ledger of what it has done. */

import type { Context, Handler, Middleware } from "../../../../src/index.ts";
import type { Program } from "./generator.ts";

export interface Ledger {
  isDown: boolean;
  readonly effects: string[];
  /** The `isLastAttempt` of each call that the outage has met. */
  readonly calls: boolean[];
}

/** Returns the workflows `order` and `fulfil`, the plain job `pack`, and the order's middleware. */
export function shopOf(program: Program, ledger: Ledger) {
  const own = program.ownAttempts === undefined ? {} : { attempts: program.ownAttempts };
  const effect = (name: string) => () => void ledger.effects.push(name);
  const job = (name: string, opts = {}) => ({ queueName: "packing", name, data: {}, opts });

  function work({ isLastAttempt }: { readonly isLastAttempt: boolean }): void {
    if (!ledger.isDown) return;
    ledger.calls.push(isLastAttempt);
    if (!(isLastAttempt && program.fallsBack)) throw new Error("HTTP 503");
  }

  function refund(): void {
    if (ledger.isDown && program.isBankDown) throw new Error("HTTP 502");
    ledger.effects.push("refund");
  }

  const places: Record<Program["place"], (job: Parameters<Handler>[0], context: Context) => unknown> = {
    step: (_, { step }) => step.run("pack", work, own),
    "between steps": work,
    middleware() {},
    "called job": (_, { step }) => step.call("pack", job("pack", own)),
    "called workflow": (_, { step }) => step.call("fulfil", job("fulfil")),
    "beside a call": (_, { step }) =>
      Promise.all([step.run("pack", work), step.call("label", job("label", { delay: "2d" }))]),
  };

  const order: Handler = async (job, context) => {
    const { step } = context;
    if (program.hasHook) await step.onFailure("alert", effect("alert"));
    const undo = program.undo === "none" ? {} : { undo: refund, commit: program.undo === "committed" };
    await step.run("charge", effect("charge"), undo);
    if (program.undo === "rolled back") await step.rollback("voucher");
    await step.sleep("review", "1m");
    await places[program.place](job, context);
    await step.run("ship", effect("ship"));
  };
  const middleware: Middleware = (job, _context, next) => {
    if (program.place === "middleware") work(job);
    return next();
  };
  const parts: Record<string, Handler> = {
    fulfil: (_, { step }) => step.run("pack", work),
    pack: work,
    label() {},
  };
  return { order, middleware, parts };
}
