/** `completeUndo` records an undo that a dead job still owes. */

import { expect, it, vi } from "vitest";
import { type JobOptions, type Step, UnrecoverableError } from "../../../../src/index.ts";
import { stepWorld } from "../../../support/worlds/test-world.ts";

const reject = () => Promise.reject(new UnrecoverableError("No"));

/** An order with two steps, whose undos fail for good while they are in `broken`. */
async function setup(rest: (step: Step) => Promise<unknown>, options: JobOptions = {}) {
  const calls: string[] = [];
  const broken = new Set(["reserve", "charge"]);
  const base = stepWorld(async (_, { step }) => {
    for (const name of ["reserve", "charge"])
      await step.run(name, () => {}, { undo: () => calls.push(name) > 0 && broken.has(name) && reject() });
    await rest(step);
  });
  const { world, queue } = base;
  const { id } = await base.started(options);
  const read = async () => {
    await world.advance("1m");
    return await queue.getJob(id);
  };
  const record = (step: string) => queue.completeUndo(id, step).then(read);
  return { ...base, id, calls, broken, read, record };
}

const ship = (step: Step) => step.run("ship", reject);

it("the clean-up ends with the last undo, and none is called again", async () => {
  const { calls, record } = await setup(ship);
  expect(await record("charge")).toMatchObject({ state: "dead", cleanUp: "failed" });
  const job = await record("reserve");
  expect(job).toMatchObject({ state: "dead", cleanUp: "done" });
  expect(job?.lastError).not.toContain("Clean-up failed");
  expect(calls).toEqual(["charge", "reserve"]);
});

it("a retry of the clean-up repeats only the other undos", async () => {
  const { queue, id, calls, broken, read, record } = await setup(ship);
  await record("charge");
  broken.clear();
  await queue.retry(id, { cleanUp: true });
  expect(await read()).toMatchObject({ cleanUp: "done" });
  expect(calls).toEqual(["charge", "reserve", "reserve"]);
});

it("the job's retention then applies", async () => {
  const { record } = await setup(ship, { removeOnFail: true });
  await record("charge");
  expect(await record("reserve")).toBeUndefined();
});

it("the undos that a forced cancellation has left can be recorded", async () => {
  const { queue, id, calls, record } = await setup((step) => step.wait("never"));
  await queue.cancel(id, "fraud", { force: true });
  expect(await record("reserve")).toMatchObject({ state: "dead", cleanUp: "failed" });
  expect(await record("charge")).toMatchObject({ state: "dead", cleanUp: "done" });
  expect(calls).toEqual([]);
});

it("a replay need not reach the steps that reacted to a rollback's failed undo", async () => {
  const refundFee = vi.fn<() => unknown>().mockImplementationOnce(reject);
  const { queue, id, calls, read, record } = await setup(async (step) => {
    await step.rollback("back").catch(() => step.run("page", () => {}));
    await step.run("fee", () => {}, { undo: refundFee });
    await ship(step);
  });
  await record("charge");
  await record("reserve");
  await queue.retry(id, { cleanUp: true });
  expect(await read()).toMatchObject({ state: "dead", cleanUp: "done" });
  expect(calls).toEqual(["charge", "reserve"]);
});

it("a shielded step that has failed is not repeated", async () => {
  const stop = vi.fn<typeof reject>(reject);
  const { queue, id, read, record } = await setup((step) =>
    step.wait("never").finally(() => step.shield((own) => own.run("stop", stop))),
  );
  await queue.cancel(id);
  await read();
  await record("charge");
  expect(await record("reserve")).toMatchObject({ cleanUp: "failed" });
  expect(stop).toHaveBeenCalledOnce();
});

it("a commit in doubt is still reported", async () => {
  const { queue, id, read, record } = await setup((step) =>
    step.run("ship", () => Promise.reject(new Error("timeout")), { commit: true, attempts: 1 }),
  );
  await record("charge");
  expect(await record("reserve")).toMatchObject({ cleanUp: "failed" });
  await queue.retry(id, { cleanUp: true });
  expect(await read()).toMatchObject({ cleanUp: "done" });
});

it("a charge that a commit has kept from being undone is still reported", async () => {
  const { queue, id, read, record } = await setup(async (step) => {
    for (const item of ["a", "b"]) await step.run(`charge-${item}`, () => {}, { undo() {} });
    await step.run("ship-a", () => {}, { commit: true });
    await step.run("insure", () => {}, { undo: reject });
    await ship(step);
  });
  expect(await record("insure")).toMatchObject({ cleanUp: "failed" });
  await queue.retry(id, { cleanUp: true });
  expect(await read()).toMatchObject({ cleanUp: "done" });
});

it("a failed undo can be recorded while another blocks the job, but not a rollback's", async () => {
  const { world, read, record } = await setup(async (step) => {
    await step.rollback("back").catch(() => {});
    await step.run("hold", () => {}, { undo: () => Promise.reject(new Error("down")) });
    await step.run("fee", () => {}, { undo: reject });
    await ship(step);
  });
  await world.advance("10h");
  await expect(record("charge")).rejects.toMatchObject({ code: "invalid_step" });
  expect(await record("fee")).toMatchObject({ cleanUp: "running", blocked: { expected: "hold" } });
  await record("hold");
  expect((await read())?.lastError?.split("\n")[0]).toMatch(/^Clean-up failed: (?!.*"fee").*"charge"/);
  await record("reserve");
  expect(await record("charge")).toMatchObject({ state: "dead", cleanUp: "done" });
});

it("only an undo that is owed can be recorded, and a repeat is harmless", async () => {
  const { queue, id, record } = await setup(ship);
  for (const step of ["ship", "missing"]) await expect(record(step)).rejects.toMatchObject({ code: "invalid_step" });
  await expect(queue.completeStep(id, "ship")).rejects.toMatchObject({ code: "state" });
  await record("charge");
  expect(await record("charge")).toMatchObject({ cleanUp: "failed" });
  await record("reserve");
  await expect(record("reserve")).rejects.toMatchObject({ code: "state" });
});
