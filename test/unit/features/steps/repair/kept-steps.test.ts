/** The rerun of a completed workflow does not undo the steps that it has kept. */

import { describe, expect, it } from "vitest";
import { type Step, UnrecoverableError } from "../../../../../src/index.ts";
import { modelFailure } from "../../../../../src/integrations/ai/answer-errors.ts";
import { errorOf } from "../../../../support/errors.ts";
import { type Code, loggedShop } from "../logged-shop.ts";

type Work = Parameters<Code>[1];

const refuse = () => Promise.reject(new UnrecoverableError("No such mailbox"));
const bounce = (step: Step) => step.run("notice", refuse);

function askModel(): never {
  throw modelFailure({ isRetryable: false });
}

/** Completes an order, and reruns it from its label. The rerun then goes on to `ending`. */
async function rerun(ending: (step: Step, work: Work) => unknown) {
  const state = { ending: undefined as typeof ending | undefined };
  const site = loggedShop({
    async flow(step, work) {
      await step.onFailure("alert", work("alert"));
      await step.run("charge", work("charge"), { undo: work("refund") });
      await step.run("label", work("label"), { undo: work("void") });
      await state.ending?.(step, work);
    },
  });
  const { queue, done, settled } = site;
  const id = await site.run();
  state.ending = ending;
  done.length = 0;
  await settled(queue.retry(id, { state: "completed", fromStep: "label" }));
  return { ...site, id, state, job: async () => (await queue.getJob(id))! };
}

describe("a rerun undoes only its own steps", () => {
  it.each<[string, (step: Step, work: Work) => unknown]>([
    ["a step fails for good", bounce],
    ["a step uses up its attempts", (step, work) => step.run("ship", work("ship"))],
    ["the handler throws an ordinary error", (_, work) => work("ship")()],
    ["a model rejects the handler's request", askModel],
  ])("if %s", async (_, ending) => {
    const { done, job } = await rerun(ending);
    expect(done).toEqual(["label", "void", "alert"]);
    expect(await job()).toMatchObject({ state: "dead", cleanUp: "failed" });
    expect((await job()).lastError).toContain('"charge" belongs to the run that completed');
  });

  it("if it is cancelled", async () => {
    const { queue, id, done, settled } = await rerun((step) => step.wait("never"));
    await settled(queue.cancel(id));
    expect(done).toEqual(["label", "void", "alert"]);
  });

  it("also after a further retry", async () => {
    const { queue, id, done, settled } = await rerun(bounce);
    await settled(queue.retry(id, { fromStep: "label" }));
    expect(done).toEqual(["label", "void", "alert", "label", "void", "alert"]);
  });

  it("which include a kept step that a further retry has repeated", async () => {
    const { queue, id, done, settled, job } = await rerun(bounce);
    done.length = 0;
    await settled(queue.retry(id, { fromStep: "charge" }));
    expect({ done, cleanUp: (await job()).cleanUp }).toEqual({
      done: ["charge", "label", "void", "refund", "alert"],
      cleanUp: "done",
    });
  });

  it("which are all of them after a restart", async () => {
    let runs = 0;
    const { done } = await rerun((step) => (runs++ === 0 ? step.restart({}) : bounce(step)));
    expect(done).toEqual(["label", "charge", "label", "void", "refund", "alert"]);
  });
});

describe("the kept steps are undone", () => {
  it.each<[string, (step: Step) => unknown]>([
    ["throws UnrecoverableError", () => Promise.reject(new UnrecoverableError("Fraud"))],
    ["rolls back", (step) => step.rollback("fraud").then(() => bounce(step))],
  ])("if the handler %s", async (_, ending) => {
    const { done, job } = await rerun(ending);
    expect({ done, cleanUp: (await job()).cleanUp }).toEqual({
      done: ["label", "void", "refund", "alert"],
      cleanUp: "done",
    });
  });

  it("if an operator retries the clean-up", async () => {
    const { queue, id, done, settled, job } = await rerun(bounce);
    done.length = 0;
    await settled(queue.retry(id, { cleanUp: true }));
    expect({ done, cleanUp: (await job()).cleanUp }).toEqual({ done: ["refund"], cleanUp: "done" });
  });
});

it("the refusal to remove an unfinished rerun advises neither a cancellation nor a clean-up", async () => {
  const { queue, id } = await rerun((step) => step.wait("never"));
  const { code, message } = await errorOf(() => queue.remove(id));
  expect(code).toBe("would_lose_work");
  expect(message).not.toMatch(/clean-?up|cancel/i);
});

describe("a failed rerun", () => {
  it("is finished by a retry from a step", async () => {
    const { queue, id, done, state, settled, job } = await rerun(bounce);
    state.ending = undefined;
    await settled(queue.retry(id, { fromStep: "label" }));
    expect({ state: (await job()).state, isRefunded: done.includes("refund") }).toEqual({
      state: "completed",
      isRefunded: false,
    });
  });

  it("is not found by a search for failed clean-ups", async () => {
    const { queue, id } = await rerun(bounce);
    expect((await queue.searchJobs({ state: "dead", cleanUp: "failed" })).jobs).toEqual([]);
    expect((await queue.searchJobs({ state: "dead" })).jobs).toMatchObject([{ id, isFailedRerun: true }]);
  });

  it("does not hide a failed clean-up from the queue's problems, or count as one", async () => {
    const { queue, code, run } = await rerun(bounce);
    code["unrefunded"] = (step) => step.run("charge", () => {}, { undo: refuse }).then(refuse);
    const id = await run("unrefunded");
    const problem = (await queue.getProblems()).find(({ code }) => code === "clean_up_failed");
    expect(problem).toMatchObject({ jobId: id, message: expect.not.stringContaining("other clean-up") as unknown });
  });

  it("is not sent to its clean-up by the refusal of a step whose undo is in doubt", async () => {
    const { queue, id, settled } = await rerun(async (step, work) => {
      await step.run("pack", work("pack"), { undo: work("ship"), undoAttempts: 5 });
      await bounce(step);
    });
    await settled(queue.cancel(id, "Stuck", { force: true }));
    const { message, details } = await errorOf(() => queue.retry(id, { fromStep: "notice" }));
    expect(details).toMatchObject({ step: "pack" });
    expect(message).not.toMatch(/clean-?up/i);
  });

  it("is refunded by no other retry, and no advice is to retry its clean-up", async () => {
    const { queue, id, done, settled } = await rerun(bounce);
    const skips: unknown[] = [];
    await settled(queue.retryJobs({}, { onSkip: ({ reason }) => void skips.push(reason) }));
    const advice = [
      (await errorOf(() => queue.retry(id))).message,
      (await errorOf(() => queue.retryFlow(id))).message,
      (await queue.explain(id)).text,
      ...(await queue.getProblems()).filter(({ code }) => code === "clean_up_failed").map(({ message }) => message),
    ];
    expect(advice).toEqual(Array.from({ length: 4 }, () => expect.stringContaining("its rerun has failed") as unknown));
    expect(advice.join()).not.toMatch(/clean-?up/i);
    expect({ skips, isRefunded: done.includes("refund") }).toEqual({ skips: ["failed_rerun"], isRefunded: false });
  });
});
