/** A step records its wait after a `RateLimitError`. That record is only for display. */

import { expect, it } from "vitest";
import { liftBackOffs } from "../../../../../src/features/rate-limit/back-off.ts";
import { RateLimitError } from "../../../../../src/index.ts";
import { type Flow, tracedFlow } from "../traced-flow.ts";

/** Returns a function that is refused once, and then calls `next`. */
function refusedOnce(next: () => unknown = () => {}) {
  let calls = 0;
  return () => (++calls === 1 ? Promise.reject(new RateLimitError(1000)) : next());
}

it("lists the step while it waits, and includes the wait in its times", async () => {
  const call = refusedOnce();
  const t = await tracedFlow(({ step }) => step.run("model", call));
  const step = { name: "model", startedAt: t.origin, failures: [] };
  expect(await t.steps()).toMatchObject([{ ...step, state: "waiting", dueAt: t.origin + 1000, attempts: 0 }]);
  expect((await t.stored()).state).toBe("pending");
  await t.pass(1000);
  expect(await t.steps()).toMatchObject([{ ...step, state: "completed", finishedAt: t.origin + 1000, attempts: 1 }]);
});

it("records the wait of an undo", async () => {
  const undo = refusedOnce();
  const t = await tracedFlow(({ step }) => step.run("charge", () => {}, { undo }).then(() => step.rollback("late")));
  expect(await t.steps()).toContainEqual(expect.objectContaining({ kind: "undo", dueAt: t.origin + 1000 }));
});

it("does not hold the step back once the rate limit is lifted", async () => {
  const call = refusedOnce();
  const t = await tracedFlow(({ step, effect }) => step.run("model", call).then(effect("sent")));
  await t.pass(300);
  await liftBackOffs(t.world.connection, "q");
  expect(await t.traceAfter(0)).toBe("sent@300");
});

it("still counts the step's first backoff as progress, which gives the job its attempts back", async () => {
  const call = refusedOnce(() => Promise.reject(new Error("503")));
  const attempts: number[] = [];
  const flow: Flow = async ({ job, step }) => {
    attempts.push(job.attempt);
    if (job.token === 1) throw new Error("down");
    await step.run("model", call, { attempts: 2 });
  };
  const t = await tracedFlow(flow, { job: { attempts: 3, backoff: 100 } });
  await t.pass(5000);
  expect(attempts).toEqual([1, 2, 2, 1]);
});

it("creates no journal, so a job that has stored nothing can still be drained", async () => {
  const call = refusedOnce();
  const t = await tracedFlow(({ step }) => step.run("model", call), { version: 0 });
  await t.queue.drain();
  expect(await t.steps()).toBe("gone");
});
