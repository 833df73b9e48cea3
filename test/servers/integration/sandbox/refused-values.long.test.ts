/** A sandboxed workflow is blocked by the same values as any other. Only its worker has the schema and codec. */

import { expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { json, withEncryption } from "../../../../src/integrations/codec/index.ts";
import { until } from "../../../support/until.ts";
import { echomq, sandboxed, writeModule } from "./sandboxed.ts";

const BILL = `
export default async (job, { step }) => {
  await step.run("charge", () => {}, { undo: () => job.log("refund") });
  await (job.name === "restart" ? step.restart(job.data) : job.updateData(job.data));
};`;

const REVIEW = `
export default async (_, { step }) => (await step.wait("approve", { timeout: "1s" }))?.data ?? "expired";`;

it("a value that would be transformed twice blocks the job", async () => {
  const data = z.object({ amount: z.number().transform((euros) => euros * 100) });
  const { queue } = sandboxed(writeModule(BILL), { sandbox: "process", schemas: { restart: data, updateData: data } });
  for (const name of ["restart", "updateData"]) {
    const { id } = await queue.add(name, { amount: 9 });
    await until(async () => (await queue.getJob(id))?.blocked?.message.includes("transformed twice") === true);
    expect([(await queue.getJob(id))?.data, await queue.getLogs(id)]).toEqual([{ amount: 9 }, []]);
  }
}, 60_000);

it("a plain-text message blocks the job at its timeout, until a good one comes", async () => {
  const codec = withEncryption(json, { keys: [{ id: "k", key: new Uint8Array(32) }], required: true });
  const { queue: stranger, worker } = sandboxed(writeModule(REVIEW), { sandbox: "thread", codec, autorun: false });
  const queue = new echomq.Queue(stranger.name, { connection: "memory:", codec });
  onTestFinished(() => queue.close());
  const job = await queue.add("order", {}, { keepResult: "1m" });
  await stranger.send(job.id, "approve", "plain");
  void worker.run();
  await until(async () => (await queue.getJob(job.id))?.blocked?.expected === "approve");
  await queue.send(job.id, "approve", "ada");
  expect(await job.result()).toBe("ada");
}, 60_000);
