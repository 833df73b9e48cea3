/** Code that ends or blocks its sandbox does not keep the other undos of its job from running. */

import { expect, it } from "vitest";
import { until } from "../../../support/until.ts";
import { sandboxed, writeModule } from "./sandboxed.ts";

const HANDLER = `
function misbehave(how) {
  if (how === "exits") process.exit(1);
  while (how === "blocks");
}
export default async (job, { step }) => {
  await step.run("charge", () => 7, { undo: ({ result }) => job.log("refund " + result), timeout: "1m" });
  const timeout = job.data.undo === "blocks" ? 100 : "1m";
  await step.run("book", () => {}, { undo: () => misbehave(job.data.undo), timeout });
  misbehave(job.data.handler);
  throw new Error("no such address");
};`;

it.each([
  ["an undo that exits", "process", { undo: "exits" }, "failed"],
  ["an undo that blocks", "thread", { undo: "blocks" }, "failed"],
  ["a handler that blocks after its last step", "thread", { handler: "blocks" }, "done"],
] as const)(
  "a charge is refunded once after %s in a %s",
  async (_, sandbox, data, cleanUp) => {
    const { queue } = sandboxed(writeModule(HANDLER), { sandbox, backoff: 1, stopGrace: 100 });
    const job = await queue.add("order", data, "handler" in data ? { timeout: "2s" } : {});
    await until(async () => (await job.getState()) === "dead");
    expect([(await queue.getJob(job.id))?.cleanUp, await queue.getLogs(job.id)]).toEqual([cleanUp, ["refund 7"]]);
  },
  60_000,
);
