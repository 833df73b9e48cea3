/** A handler outlasts its run in a sandbox, when the worker accepts no call from it except to resume the job. */

import { expect, it } from "vitest";
import { until } from "../../../support/until.ts";
import { sandboxed, writeModule } from "./sandboxed.ts";

const HANDLER = `
export default async (job, { step }) => {
  await step.version(1);
  await new Promise((resolve, reject) => {
    step.onSuspend(() => void setTimeout(reject, 200, new Error("aborted")));
    step.sleep("trial", "1h").then(resolve, reject);
  });
};`;

it("warns of an abort that its listener does not await", { tags: "slow" }, async () => {
  const { queue, logs } = sandboxed(writeModule(HANDLER), { sandbox: "thread" });
  await queue.add("trial", {});
  await until(() => logs.length > 0);
  expect(logs).toEqual([expect.stringContaining("unawaited_abort")]);
});
