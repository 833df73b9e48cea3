/** Options with Temporal values leave a sandbox, although a structured clone refuses such a value. */

import { deserialize, serialize } from "node:v8";
import { expect, it } from "vitest";
import { sandboxed, writeModule } from "./sandboxed.ts";

const HANDLER = `
import { defineQueue } from "echomq";
const span = Temporal.Duration.from({ milliseconds: 1 });
export default async (job, { children }) => {
  if (job.name === "leaf") return "ran";
  const { queueName } = job.data;
  const defined = defineQueue(queueName, { jobs: { leaf: {} }, defaultJobOptions: { backoff: span } });
  await children.add({
    plain: { queueName, name: "leaf", opts: { delay: Temporal.Now.zonedDateTimeISO(), backoff: { type: "fixed", delay: span } } },
    defined: defined.job("leaf", {}),
  });
  await children.wait({ timeout: Temporal.Duration.from({ minutes: 1 }) });
  return await job.changeDelay(span);
};`;

it("reach the worker as their text, also beside a codec of the user's", { tags: "slow" }, async () => {
  const { queue, worker } = sandboxed(writeModule(HANDLER), {
    sandbox: "thread",
    codec: { name: "v8", encode: serialize, decode: deserialize },
  });
  const ending = new Promise((resolve) => {
    worker.on("completed", (job, result) => void (job.name === "parent" && resolve(result)));
    worker.on("failed", (_, error) => resolve(error));
  });
  await queue.add("parent", { queueName: queue.name });
  expect(await ending).toBe("not_scheduled");
});
