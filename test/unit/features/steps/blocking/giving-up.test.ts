/** Without `ifExhausted`, an outage runs no undo, and a workflow that has none gives up in the end. */

import { describe, expect, it } from "vitest";
import {
  type Handler,
  type JobOptions,
  type StepContext,
  UnrecoverableError,
  type WorkerOptions,
} from "../../../../../src/index.ts";
import { stepWorld } from "../../../../support/worlds/test-world.ts";
import { setToDie } from "../set-to-die.ts";
import { effectLog, failing } from "../step-functions.ts";

const HOUR_MS = 3_600_000;

type Down = (tried: Pick<StepContext, "isLastAttempt">) => never;

/** Runs a handler by name, without settings. `down` throws, and records its `isLastAttempt` and its time in hours. */
async function outage(
  code: (down: Down, effect: (name: string) => () => void) => Handler,
  job: JobOptions = {},
  worker: WorkerOptions = {},
) {
  const tries: { isLastAttempt: boolean; hours: number }[] = [];
  const { done, effect } = effectLog();
  const down: Down = ({ isLastAttempt }) => {
    tries.push({ isLastAttempt, hours: (site.world.clock.now() - origin) / HOUR_MS });
    throw new Error("HTTP 503");
  };
  const site = stepWorld(code(down, effect), { worker: { heartbeatInterval: "1m", ...worker } });
  const origin = site.world.clock.now();
  const { id } = await site.queue.add("flow", {}, job);
  /** Uses up the attempts, skips to the last half hour of the 22, and lets an hour pass. */
  async function afterDay() {
    await site.world.clock.advance("1h");
    site.world.clock.shift(20.5 * HOUR_MS);
    return await pass("2h");
  }
  async function pass(time: "1m" | "1h" | "2h") {
    await site.world.clock.advance(time);
    return (await site.queue.getJob(id))!;
  }
  const lastTries = () => tries.filter(({ isLastAttempt }) => isLastAttempt);
  return { ...site, id, done, tries, lastTries, pass, afterDay };
}

/** Where an order meets the outage, after the steps of `first`. */
const PLACES: [string, (down: Down, first: Handler) => Handler][] = [
  [
    "a step",
    (down, first) => async (job, context) => [await first(job, context), await context.step.run("ship", down)],
  ],
  ["code between steps", (down, first) => async (job, context) => [await first(job, context), down(job)]],
];

describe.each(PLACES)("an outage in %s", (_, placed) => {
  const charged = (job?: JobOptions, worker?: WorkerOptions, commit = false) =>
    outage(
      (down, effect) => placed(down, (_, { step }) => step.run("charge", () => {}, { undo: effect("refund"), commit })),
      job,
      worker,
    );
  const hooked = (job?: JobOptions, worker?: WorkerOptions) =>
    outage((down, effect) => placed(down, (_, { step }) => step.onFailure("alert", effect("alert"))), job, worker);

  it.each([{}, { attempts: 3 }])("leaves a job with an undo blocked, with the options %j", async (options) => {
    const { afterDay, done, lastTries } = await charged(options);
    expect(await afterDay()).toMatchObject({ state: "scheduled", blocked: { stopped: "expired" } });
    expect([done, lastTries()]).toEqual([[], []]);
  });

  it("blocks a job with only a hook, and ends it with a last try after 22 hours", async () => {
    const { pass, afterDay, queue, done, tries, lastTries } = await hooked();
    expect((await pass("1h")).blocked).toMatchObject({ reason: "failing" });
    expect(await afterDay()).toMatchObject({ state: "dead", lastError: expect.stringContaining("HTTP 503") });
    expect([done, lastTries(), await queue.getBlockedCount()]).toEqual([["alert"], [tries.at(-1)], 0]);
    expect(tries.at(-1)?.hours).toBeGreaterThanOrEqual(22);
  });

  it("ends a job whose undo a commit has discarded, and a retry continues it", async () => {
    const { afterDay, pass, queue, id, done } = await charged({}, {}, true);
    expect([(await afterDay()).state, done]).toEqual(["dead", []]);
    expect(await queue.retry(id)).toBe("ok");
    expect(await pass("1m")).toMatchObject({ state: "scheduled", blocked: undefined });
  });

  it.each([
    ["job", { attempts: 3 }, {}],
    ["worker", {}, { attempts: 3 }],
  ])("ends a job without an undo after the attempts of its %s", async (_, job, worker) => {
    const { pass, tries } = await hooked(job, worker);
    expect((await pass("1m")).state).toBe("dead");
    expect(tries.map(({ isLastAttempt }) => isLastAttempt)).toEqual([false, false, true]);
  });

  it("gives a job without an undo its last try after a pause of days", async () => {
    const { pass, queue, world, tries, lastTries } = await hooked();
    await pass("1h");
    await queue.pause();
    world.clock.shift(72 * HOUR_MS);
    await queue.resume();
    expect([(await pass("1h")).state, lastTries()]).toEqual(["dead", [tries.at(-1)]]);
  });

  it.each([
    ["attempts: 1", { attempts: 1 }, {}],
    ["dead", {}, setToDie()],
  ])("refunds a job with %s, which a retry then refuses", async (_, job, worker) => {
    const { pass, queue, id, done } = await charged(job, worker);
    expect([(await pass("1h")).state, done]).toEqual(["dead", ["refund"]]);
    await expect(queue.retry(id)).rejects.toMatchObject({ details: { reason: "over" } });
  });
});

it("tells a handler of its last try before it calls a step", async () => {
  const seen: boolean[] = [];
  const { afterDay } = await outage((down) => async (job, { step }) => {
    seen.push(job.isLastAttempt);
    await step.run("load", () => {});
    down(job);
  });
  expect([(await afterDay()).state, seen.indexOf(true)]).toEqual(["dead", seen.length - 1]);
});

it("ends a job without an undo that keeps timing out between steps", async () => {
  const flow: Handler = (_, { step, signal }) =>
    step.run("load", () => {}).then(() => new Promise((_, reject) => signal.addEventListener("abort", reject)));
  const { queue, world } = stepWorld(flow, { worker: { timeout: "1s", heartbeatInterval: "1m" } });
  const { id } = await queue.add("flow", {});
  await world.clock.advance("1h");
  expect(await queue.getBlockedCount()).toBe(1);
  world.clock.shift(22 * HOUR_MS);
  await world.clock.advance("30m");
  expect([await queue.getState(id), await queue.getBlockedCount()]).toEqual(["dead", 0]);
});

it("does not give up on a last attempt during which a parallel step has declared an undo", async () => {
  const { pass, done } = await outage(
    (down, effect) =>
      (_, { step }) => {
        let onCharge = () => {};
        const charged = new Promise<void>((resolve) => (onCharge = resolve));
        const ship = async (tried: StepContext) => down(tried.isLastAttempt ? await charged.then(() => tried) : tried);
        const charge = () => step.run("charge", () => onCharge(), { undo: effect("refund") });
        return Promise.all([step.run("ship", ship), step.sleep("review", "1s").then(charge)]);
      },
    { attempts: 2, backoff: 1 },
  );
  expect([(await pass("1m")).blocked?.expected, done]).toEqual(["ship", []]);
});

it("does not give up while that would cancel a called workflow and refund its charge", async () => {
  const { pass, done } = await outage(
    (down, effect) =>
      async ({ name }, { step }) => {
        if (name === "pay")
          return [await step.run("charge", () => {}, { undo: effect("refund") }), await step.wait("ok")];
        await step.onFailure("alert", effect("alert"));
        return await Promise.all([step.call("pay", { queueName: "q", name: "pay" }), step.run("ship", down)]);
      },
    { attempts: 2 },
  );
  expect([(await pass("1h")).blocked?.expected, done]).toEqual(["ship", []]);
});

it("does not give up while that would cancel a child of children.run and refund its charge", async () => {
  const { pass, done } = await outage(
    (down, effect) =>
      async ({ name }, { step, children }) => {
        if (name === "pay")
          return [await step.run("charge", () => {}, { undo: effect("refund") }), await step.wait("ok")];
        await step.onFailure("alert", effect("alert"));
        return await Promise.all([children.run({ pay: { queueName: "q", name: "pay" } }), step.run("ship", down)]);
      },
    { attempts: 2 },
  );
  expect([(await pass("1h")).blocked?.expected, done]).toEqual(["ship", []]);
});

it("a called workflow stays blocked, although it has no undo", async () => {
  const part = { queueName: "q", name: "part", opts: { attempts: 2 } };
  const { afterDay, lastTries } = await outage(
    (down) =>
      ({ name }, { step }) =>
        name === "part" ? step.run("ship", down) : step.call("part", part),
  );
  expect([(await afterDay()).blocked?.stopped, lastTries()]).toEqual(["expired", []]);
});

it.each([
  ["attempts: 1", { attempts: 1 }, {}],
  ["dead", { attempts: 2 }, setToDie()],
])("a failing undo blocks a job with %s until it works", async (_, job, worker) => {
  let refund: () => void = failing("HTTP 502");
  const { pass, done } = await outage(
    () =>
      async (_, { step }) => {
        await step.run("charge", () => {}, { undo: () => refund(), attempts: 1 });
        throw new UnrecoverableError("No such address");
      },
    job,
    worker,
  );
  expect((await pass("1h")).blocked).toMatchObject({ reason: "failing", expected: "charge" });
  refund = () => void done.push("refund");
  expect([await pass("1h"), done]).toMatchObject([{ state: "dead", cleanUp: "done" }, ["refund"]]);
});

it("a job by name is plain until its first step", async () => {
  const { pass, tries } = await outage(
    (down) =>
      (job, { step }) =>
        step.run("ship", down(job)),
  );
  expect([(await pass("1h")).state, tries.length]).toEqual(["dead", 10]);
});
