/** No retention deletes a job whose clean-up has failed, until that is repaired. */

import { expect, it } from "vitest";
import { type JobOptions, UnrecoverableError, type WorkerOptions } from "../../../../src/index.ts";
import { stepWorld } from "../../../support/worlds/test-world.ts";

const AGE = { removeOnFail: { age: "10m" } } as const;

function setup(worker: WorkerOptions = {}) {
  const provider = { isBroken: true };
  const base = stepWorld(
    async (_, { step }) => {
      const undo = () => provider.isBroken && Promise.reject(new UnrecoverableError("No"));
      await step.run("charge", () => {}, { undo });
      await step.wait("ship");
    },
    { worker },
  );
  const expiry = () => base.world.connection.command(["ZRANGE", "emq:{q}:expiry", "0", "-1"]);
  return { ...base, provider, expiry };
}

it.each<[string, JobOptions, WorkerOptions, boolean]>([
  ["a job's age", AGE, {}, false],
  ["a worker's age", {}, AGE, false],
  ["an age with a count", { removeOnFail: { age: "10m", count: 1 } }, {}, false],
  ["a job's age, after a forced cancellation", AGE, {}, true],
  ["a worker's age, after a forced cancellation", {}, AGE, true],
])("%s begins only after the repair", async (_, options, workerOptions, force) => {
  const { world, queue, started, provider, expiry } = setup(workerOptions);
  const { id } = await started(options);
  await queue.cancel(id, "withdrawn", { force });
  await world.advance("5m");
  // A process of an earlier release would delete a job that is listed there.
  expect(await expiry()).toEqual([]);
  await world.advance("1h");
  provider.isBroken = false;
  expect(await queue.retry(id, { cleanUp: true })).toBe("ok");
  await world.advance("5m");
  expect(await queue.getJob(id)).toMatchObject({ state: "dead", cleanUp: "done" });
  await world.advance("1h");
  expect(await queue.getState(id)).toBe("absent");
});

it.each([false, true])("a sweep drops the age limit of an earlier release (force: %s)", async (force) => {
  const { world, queue, started, expiry } = setup();
  const { id } = await started();
  await queue.cancel(id, "withdrawn", { force });
  await world.advance("5m");
  await world.connection.command(["ZADD", "emq:{q}:expiry", "1", id]);
  await world.advance("1h");
  expect([await queue.getState(id), await expiry()]).toEqual(["dead", []]);
});
