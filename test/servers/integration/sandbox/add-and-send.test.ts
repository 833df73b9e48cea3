/** A sandbox applies the definitions of `step.add` and `step.send`, and its worker stores the result. */

import { expect, it, onTestFinished } from "vitest";
import { setToDie } from "../../../unit/features/steps/set-to-die.ts";
import { echomq, sandboxed, writeModule } from "./sandboxed.ts";

const HANDLER = `
import { defineQueue } from "echomq";
const validate = (value) => (value?.tenant ? { value } : { issues: [{ message: "needs a tenant" }] });
const data = { "~standard": { version: 1, vendor: "test", validate } };
export default async (job, { step }) => {
  await step.version(1);
  const lane = ({ tenant }) => tenant;
  const other = defineQueue(job.data, { workflows: { trial: { data, messages: { paid: data } } }, lane });
  const codeOf = (error) => error.cause.code;
  const once = { jobId: "trial-1", deduplication: { id: "trial" } };
  return [
    await step.add("start", other.job("trial", { tenant: "acme" }, once)),
    await step.send("tell", other, "trial-1", "paid", { tenant: "acme" }),
    await step.add("bad job", other.job("trial", {})).catch(codeOf),
    await step.send("bad message", other, "trial-1", "paid", {}).catch(codeOf),
  ];
};`;

it("a thread adds a defined job and sends it a message, and fails invalid ones without a retry", {
  tags: "slow",
}, async () => {
  const { queue, run } = sandboxed(writeModule(HANDLER), {
    sandbox: "thread",
    attempts: 2,
    backoff: "1h",
    ...setToDie(),
  });
  const other = new echomq.Queue(`${queue.name}-other`, { connection: "memory:" });
  onTestFinished(() => other.close());
  const [id, ...rest] = (await run("flow", other.name)) as string[];
  expect(rest).toEqual(["sent", "invalid_payload", "invalid_payload"]);
  expect(await other.getJob(id!)).toMatchObject({ name: "trial", lane: "acme" });
  const worker = new echomq.Worker(other.name, (_, { step }) => step.version(1).then(() => step.wait("paid")), {
    connection: "memory:",
  });
  onTestFinished(() => worker.close());
  const message = await new Promise((resolve) => worker.once("completed", (_job, result) => resolve(result)));
  expect(message).toEqual({ name: "paid", data: { tenant: "acme" } });
});
