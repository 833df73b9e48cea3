/** A current client recovers from an outage beside the workers of the latest release. */

import { beforeAll, expect, it } from "vitest";
import { liftBackOffs } from "../../../src/features/rate-limit/back-off.ts";
import type { Handler } from "../../../src/index.ts";
import { BUILD_MS_MAX, type Build, currentBuild, LATEST_RELEASE, releasedBuild } from "./release.ts";
import { closing, PATIENCE, startValkey } from "./resources.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };
let old: Build;

beforeAll(async () => {
  old = await releasedBuild(LATEST_RELEASE);
}, BUILD_MS_MAX);

/** An old worker has failed two approved orders. The second is then cancelled. */
async function afterOutage(connection: string, approval: string) {
  let isDown = true;
  const order: Handler = async (_, { step }) => {
    await step.run("charge", () => 1, { undo() {} });
    const { data } = await step.wait("approve");
    return await step.run("ship", () => (isDown ? Promise.reject(new Error("down")) : data));
  };
  closing(new old.api.Worker("orders", order, { connection, logger, attempts: 1, removeOnComplete: false }));
  const queue = closing(new (currentBuild().api.Queue)("orders", { connection, logger }));
  for (const jobId of ["wanted", "cancelled"]) {
    await queue.add("order", {}, { jobId });
    await queue.send(jobId, "approve", approval);
    await expect.poll(() => queue.getState(jobId), PATIENCE).toBe("dead");
  }
  expect([await queue.cancel("cancelled"), await queue.cancelJobs({ id: "cancelled" })]).toEqual(["gone", 0]);
  isDown = false;
  return queue;
}

it.each([1, 50_000])("an old worker gets a redelivered message of %i characters", async (length) => {
  const approval = "é".repeat(length);
  const queue = await afterOutage((await startValkey()).url, approval);
  // The old worker has refunded both, so only a retry from the charge runs one again.
  expect(await queue.retryJobs({}, { messages: "redeliver" })).toBe(0);
  expect(await queue.retry("wanted", { fromStep: "charge", messages: "redeliver" })).toBe("ok");
  expect([await queue.result("wanted"), await queue.getState("cancelled")]).toEqual([approval, "dead"]);
});

it.each([
  ["a current worker", true],
  ["an old worker", false],
])(
  "the other release finishes a step that has waited for a rate limit in %s, with its key",
  async (_, isCurrentFirst) => {
    const { url: connection } = await startValkey();
    const [first, second] = isCurrentFirst ? [currentBuild(), old] : [old, currentBuild()];
    const keys: string[] = [];
    const start = ({ api }: Build) => {
      const call = ({ key }: { key: string }) =>
        keys.push(key) === 1 ? Promise.reject(new api.RateLimitError("1h")) : "sent";
      const order: Handler = (_job, { step }) => step.run("call", call);
      return closing(new api.Worker("orders", order, { connection, logger, attempts: 1, removeOnComplete: false }));
    };
    const queue = closing(new (currentBuild().api.Queue)("orders", { connection, logger }));
    const { id } = await queue.add("order", {});
    const worker = start(first);
    await expect.poll(() => keys, PATIENCE).toHaveLength(1);
    await worker.close();
    const lease = currentBuild().api.connect(connection);
    await liftBackOffs(lease.engine, "orders");
    await lease.release();
    start(second);
    expect(await queue.result(id)).toBe("sent");
    expect(keys).toEqual([`${id}:0:call`, `${id}:0:call`]);
  },
);
