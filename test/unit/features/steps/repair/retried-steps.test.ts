/** Which steps a retry runs again, and with which attempts, keys and deadlines. */

import { expect, it } from "vitest";
import type { Step, StepContext } from "../../../../../src/index.ts";
import { type Code, child, loggedShop } from "../logged-shop.ts";
import { failing } from "../step-functions.ts";

it.each([
  [{}, [], 1],
  [{ fromStep: "größe" }, [], 2],
  [{ fromStep: "left" }, ["left"], 2],
])("a retry with %j repeats %j, and the failed step has had %i keys", async (options, repeated, keyCount) => {
  const tries: StepContext[] = [];
  const { queue, run, settled, done } = loggedShop({
    async flow(step, work) {
      await step.run("first", work("first"));
      await Promise.all([step.run("left", work("left")), step.run("right", work("right"))]);
      await step.run("größe", (context) => failing(`try ${tries.push(context)}`)(), { attempts: 2, backoff: 1 });
    },
  });
  await settled(queue.retry(await run(), options));
  expect(done.slice(3)).toEqual(repeated);
  expect([tries.map(({ attempt }) => attempt), new Set(tries.map(({ key }) => key)).size]).toEqual([
    [1, 2, 1, 2],
    keyCount,
  ]);
});

it("each rerun of a completed job has new keys", async () => {
  const keys = new Set<string>();
  const { queue, run, settled } = loggedShop({ flow: (step) => step.run("pay", ({ key }) => void keys.add(key)) });
  const id = await run();
  for (const fromStep of ["pay", undefined, "pay", undefined])
    await settled(queue.retry(id, { state: "completed", ...(fromStep && { fromStep }) }));
  expect(keys.size).toBe(5);
});

it("cancelled timers keep their ends, and a call gets a new deadline", async () => {
  const { queue, world, run, settled, steps } = loggedShop({
    waits: (step) => step.wait("go"),
    flow: (step) =>
      Promise.all([
        step.sleep("nap", 700),
        step.wait("go", { timeout: 900 }),
        step.call("call", child("waits"), { deadline: 5000 }),
      ]),
  });
  const startedAt = world.clock.now();
  const id = await run();
  await settled(queue.cancel(id));
  await settled(queue.retry(id));
  expect((await steps(id)).map(({ dueAt, finishedAt }) => [dueAt! - startedAt, finishedAt])).toEqual([
    [700, undefined],
    [900, undefined],
    [5020, undefined],
  ]);
});

it.each([
  ["directly", false],
  ["in an inner race", true],
])("redoing a race repeats what its loser undid %s, and what followed", async (_, isNested) => {
  const { queue, run, settled, done } = loggedShop({
    async flow(step, work) {
      const book = (s: Step) => s.run("book", work("book"), { undo: work("unbook") });
      await step.race("race", {
        async hotel(s) {
          await s.run("search", work("search"));
          await (isNested ? s.race("inner", { book }) : book(s));
          await s.run("tell", work("tell"));
          await s.wait("confirm");
        },
        stop: (s) =>
          s
            .sleep("nap", 2)
            .then(() => s.run("remind", work("remind")))
            .then(() => s.wait("stop")),
      });
    },
  });
  const id = await run();
  await settled(queue.send(id, "stop"));
  expect(done.splice(0)).toEqual(["search", "book", "tell", "remind", "unbook"]);
  await settled(queue.retry(id, { state: "completed", fromStep: "stop", messages: "discard" }));
  await settled(queue.send(id, "confirm"));
  expect([done, await queue.getState(id)]).toEqual([["book", "tell"], "completed"]);
});

it.each([
  ["pack", ["charge", "pack", "refund", "tell"]],
  ["back", ["charge", "pack", "refund", "tell"]],
  ["tell", ["tell"]],
])("around a rollback, a retry from %s runs %j", async (fromStep, expected) => {
  const { queue, run, settled, done } = loggedShop({
    async flow(step, work) {
      await step.run("check", work("check"));
      await step.run("charge", work("charge"), { undo: work("refund") });
      await step.run("pack", work("pack"));
      await step.rollback("back");
      await step.run("tell", work("tell"));
    },
  });
  await settled(queue.retry(await run(), { state: "completed", fromStep }));
  expect(done.slice(5)).toEqual(expected);
});

const order: Code = async (step, work) => {
  await step.run("reserve", work("reserve"), { undo: work("release"), undoAttempts: 1 });
  await step.run("charge", work("charge"), { undo: work("refund"), undoAttempts: 1 });
  await step.run("ship", work("ship"));
};

it.each([
  ["refund", {}, "clean_up_failed", []],
  ["refund", { fromStep: "ship" }, "clean_up_failed", []],
  ["refund", { fromStep: "unknown" }, "invalid_step", []],
  ["refund", { fromStep: "charge" }, "ok", ["reserve", "charge", "ship"]],
  ["refund", { cleanUp: true }, "ok", ["refund"]],
  ["refund", { state: "completed" }, "not_completed", []],
  ["release", { fromStep: "ship" }, "ok", ["charge", "ship"]],
  ["no undo", { cleanUp: true }, "invalid_option", []],
  ["no undo", { state: "completed", fromStep: "ship" }, "not_completed", []],
] as const)("after %s has failed, a retry with %j gives %s", async (failed, options, outcome, expected) => {
  const { queue, run, settled, done, down } = loggedShop({ flow: order });
  down.add(failed);
  const id = await run();
  down.clear();
  done.length = 0;
  expect([await settled(queue.retry(id, options).catch(({ code }: { code: string }) => code)), done]).toEqual([
    outcome,
    expected,
  ]);
});

it.each([{}, { fromStep: "charge" }, { cleanUp: true }])(
  "a retry with %j leaves a waiting or removed job alone",
  async (options) => {
    const { queue, run } = loggedShop({
      flow: (step) => step.run("charge", () => {}, { undo() {} }).then(() => step.wait("go")),
    });
    const id = await run();
    expect(await queue.retry(id, options)).toBe("not_dead");
    await queue.remove(id, { force: true });
    expect(await queue.retry(id, options)).toBe("gone");
  },
);

it.each([
  [{}, ["ship"]],
  [{ cleanUp: true }, ["ship"]],
  [{ fromStep: "tell" }, ["tell", "ship"]],
])("a retry of a cancelled job's failed clean-up with %j keeps the cancellation", async (options, expected) => {
  const { queue, run, settled, done, down } = loggedShop({
    flow: (step, work) =>
      step.wait("go").catch(async (error) => {
        await step.shield(async () => {
          await step.run("tell", work("tell"));
          await step.run("return", work("ship"));
        });
        throw error;
      }),
  });
  const id = await run();
  await settled(queue.cancel(id, "zurück"));
  down.clear();
  await settled(queue.retry(id, options));
  expect(done.slice(1)).toEqual(expected);
  expect(await queue.getJob(id)).toMatchObject({ state: "dead", lastError: "zurück" });
});

it("redelivers a message whose name and step are not ASCII", async () => {
  const { queue, run, settled, result } = loggedShop({ flow: (step) => step.wait("prüfen", { for: "grün" }) });
  const id = await run();
  await settled(queue.send(id, "grün", "süß"));
  expect(await settled(queue.retry(id, { state: "completed", fromStep: "prüfen", messages: "redeliver" }))).toBe("ok");
  expect(await result({ id })).toEqual({ name: "grün", data: "süß" });
});
