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
  ["exits", "process"],
  ["blocks", "thread"],
] as const)(
  "an undo that %s in a %s blocks its job, and the charge is refunded once",
  async (undo, sandbox) => {
    const { queue } = sandboxed(writeModule(HANDLER), { sandbox, backoff: 1, stopGrace: 100 });
    const job = await queue.add("order", { undo });
    await until(async () => (await queue.getJob(job.id))?.blocked?.stopped === "crashed");
    expect(await queue.getLogs(job.id)).toEqual(["refund 7"]);
    await queue.completeUndo(job.id, "book");
    await until(async () => (await job.getState()) === "dead");
    expect([(await queue.getJob(job.id))?.cleanUp, await queue.getLogs(job.id)]).toEqual(["done", ["refund 7"]]);
  },
  60_000,
);

it("a charge is refunded once after a handler that blocks its thread after its last step", async () => {
  const { queue } = sandboxed(writeModule(HANDLER), { sandbox: "thread", backoff: 1, stopGrace: 100 });
  const job = await queue.add("order", { handler: "blocks" }, { timeout: "2s" });
  await until(async () => (await job.getState()) === "dead");
  expect([(await queue.getJob(job.id))?.cleanUp, await queue.getLogs(job.id)]).toEqual(["done", ["refund 7"]]);
}, 60_000);
