/** The application: an order is charged and then shipped. It has no code for crashes or outages. */

import { defineQueue, UnrecoverableError } from "echomq";

export const shop = defineQueue("shop", {
  // Few attempts and short pauses keep the demo quick. The defaults suit a real shop.
  workflows: { order: { opts: { attempts: 3, backoff: "500ms" } } },
  lane: (order) => order.tenant, // Tenants take turns.
});

/** `call(action, request)` reaches the payment provider and the carrier, which act once for each key. */
export function shopHandlers(call) {
  return shop.handlers({
    async order({ data: order }, { step }) {
      const request = async (action, key) => {
        const { rejection } = await call(action, { key, order });
        // Only a declined card or address ends the order, and refunds it. Any other error is tried again.
        if (rejection) throw new UnrecoverableError(rejection);
      };
      await step.run("charge", ({ key }) => request("charge", key), {
        undo: ({ stepKey }) => call("refund", { key: stepKey }),
      });
      await step.run("ship", ({ key }) => request("ship", key), {
        commit: true,
        undo: ({ stepKey }) => call("recall", { key: stepKey }),
      });
    },
  });
}
