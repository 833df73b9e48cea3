/** A sandboxed handler knows its last attempt, and its worker reports the death. */

import { expect, it } from "vitest";
import { MODES, sandboxed, writeModule } from "./sandboxed.ts";

const HANDLER = `
export default async (job) => {
  await job.log(String(job.isLastAttempt));
  throw new Error("no");
};`;

it.each(MODES)("a job dies in a %s", { tags: "slow" }, async (sandbox) => {
  const { queue, worker } = sandboxed(writeModule(HANDLER), { sandbox, backoff: 1, attempts: 2 });
  const death = new Promise((resolve) => worker.on("dead", (_, details) => resolve(details)));
  const job = await queue.add("flow", {});
  expect(await death).toMatchObject({ reason: "failed", error: { message: "no" }, hasFailedCleanUp: false });
  expect(await job.getLogs()).toEqual(["false", "true"]);
});
