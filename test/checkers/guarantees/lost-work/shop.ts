/** The workflow of an order, which records its effects. */

import type * as Api from "../../../../src/index.ts";
import { type Fate, SELF_REFUNDED } from "./program.ts";

export interface Ledger {
  /** The effects of each order. */
  readonly effects: Map<string, string[]>;
  isCarrierDown: boolean;
}

export function handlerOf(api: typeof Api, ledger: Ledger): Api.Handler {
  return async (job, { step }) => {
    const { id, fate } = job.data as { id: string; fate: Fate };
    const effect = (name: string) => () => void ledger.effects.get(id)!.push(name);
    const refuse = () => Promise.reject(new api.UnrecoverableError("Refused"));
    const ship = () => step.run("ship", () => (ledger.isCarrierDown ? refuse() : effect("ship")()));
    const hasUndo = !SELF_REFUNDED.includes(fate) && fate !== "paid while dead";
    const undo = fate === "refund failed" ? refuse : effect("refund");
    await step.wait("place");
    await step.run("charge", effect("charge"), hasUndo ? { undo } : {});
    switch (fate) {
      case "committed":
        await step.run("ship", effect("ship"), { commit: true });
        return await step.wait("review");
      case "waiting":
        return await step.wait("approve");
      case "refunded in catch":
        return await ship().catch(async (error: unknown) => {
          await step.run("refund", effect("refund"));
          throw error;
        });
      case "refunded after a cancellation":
      case "refunded after its deadline":
        return await step.wait("approve").then(ship, async (error: unknown) => {
          await step.shield((shielded) => shielded.run("refund", effect("refund")));
          throw error;
        });
      case "delivered":
        await step.wait("approve");
        return await step.run("ship", effect("ship"));
      case "paid while dead":
        await ship();
        await step.wait("approve");
        return await step.run("book", effect("book"));
      case "not awaited":
        return void step.run("ship", effect("ship"));
      case "refunded":
      case "refund failed":
        return await ship();
    }
  };
}
