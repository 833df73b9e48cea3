/** The advice in the refusals of a retry or a removal that would lose work. */

import { expect } from "vitest";
import type { Handler } from "../../../../src/index.ts";
import { type Desk, QUEUE, type Scenario, SHIP } from "./desk.ts";

/** Asks for a decision when it cannot ship, and then fails. */
const escalating =
  (work: Desk["work"]): Handler =>
  (_, { step }) =>
    step.run(SHIP, work("ship")).catch(async (error: unknown) => {
      await step.wait("go");
      throw error;
    });

export const LOSSES: Scenario[] = [
  {
    name: "a retry that could drop a message goes ahead with --messages",
    covers: ["use --messages redeliver or"],
    async run({ ledger, down, work, start, add, cli }) {
      down.add("ship");
      start({ sale: escalating(work) });
      const id = await add("sale");
      await cli("send", id, "go");
      down.clear();
      await cli("retry", id);
      expect(ledger).toEqual([]);
      await cli("retry", id, "--messages", "redeliver");
      expect(ledger).toEqual(["ship"]);
    },
  },
  {
    name: "a called workflow gets its messages again in a retry of its own",
    covers: ["or first run echomq retry"],
    async run({ queue, ledger, down, work, start, add, cli, follow }) {
      down.add("ship");
      const parcel = { queueName: QUEUE, name: "parcel", opts: { jobId: "parcel" } };
      start({ sale: (_, { step }) => step.call("parcel", parcel), parcel: escalating(work) });
      const id = await add("sale");
      await cli("send", "parcel", "go");
      down.clear();
      await follow(await cli("retry", id), "redeliver");
      await cli("retry", id);
      expect([ledger, await queue.getState(id)]).toEqual([["ship"], "completed"]);
    },
  },
  {
    name: "the parcel of a refunded order is shipped only with --force",
    covers: ["retry that parent instead, or use --force"],
    async run({ ledger, down, work, start, add, cli }) {
      down.add("ship");
      start({
        async sale(_, { step }) {
          await step.run("charge", work("charge"), { undo: work("refund") });
          await step.call("parcel", { queueName: QUEUE, name: "parcel", opts: { jobId: "parcel", attempts: 1 } });
        },
        parcel: work("ship"),
      });
      await add("sale");
      down.clear();
      await cli("retry", "parcel");
      expect(ledger).toEqual(["charge", "refund"]);
      await cli("retry", "parcel", "--force");
      expect(ledger).toEqual(["charge", "refund", "ship"]);
    },
  },
  {
    name: "old data runs after newer data only with --force",
    covers: ["use --force to run the old data", "A retry needs force"],
    async run({ ledger, down, work, start, add, cli, follow }) {
      down.add("old");
      start({ old: work("old"), new: work("new") });
      const options = { deduplication: { id: "sku-7", replace: true } };
      const id = await add("old", options);
      await add("new", options);
      down.clear();
      await follow(await cli("retry", "--all"), "explain");
      await cli("retry", id);
      expect(ledger).toEqual(["new"]);
      await cli("retry", id, "--force");
      expect(ledger).toEqual(["new", "old"]);
    },
  },
  {
    name: "a failed rerun is removed with --force, without a refund",
    covers: ["is the failed rerun"],
    async run({ queue, ledger, down, start, add, advance, cli }) {
      start();
      const id = await add("sale", { removeOnComplete: false });
      down.add("ship");
      await cli("retry", id, "--completed", "--from-step", SHIP);
      await advance("6h");
      expect(await cli("remove", id)).not.toContain("--clean-up");
      await cli("remove", id, "--force");
      expect([ledger, await queue.getState(id)]).toEqual([["charge", "ship"], "absent"]);
    },
  },
];
