/** What `lastError`, `cleanUp` and the worker's `failed` event say about a clean-up. */

import { describe, expect, it, vi } from "vitest";
import { type UndoContext, UnrecoverableError } from "../../../../../src/index.ts";
import { always, failing } from "../step-functions.ts";
import { awaitPayment, type Code, startOrder, type Tools, versioned } from "./order-fixture.ts";

const ONCE = { attempts: 1 };

it.each([
  [["a", "b", "c"], ""],
  [["a", "b", "c", "d", "e"], "; and 2 more"],
])("the error names three of the failed undos %j, and has the first as its cause", async (names, more) => {
  const { id, errors } = await startOrder(async ({ step }) => {
    for (const name of names.toReversed()) await step.run(name, () => {}, { undoAttempts: 1, undo: failing("down") });
    throw new UnrecoverableError("no stock");
  });
  const listed = ["a", "b", "c"].map((name) => `The undo of step "${name}" failed: down`);
  expect(errors).toMatchObject([
    {
      message: `Clean-up failed: ${listed.join("; ")}${more}`,
      cause: { message: listed[0] },
      details: { id, failures: names.length },
    },
  ]);
});

describe("a job that dies in a later run than the one that failed", () => {
  const refundOnRetry = ({ attempt }: UndoContext) => attempt > 1 || failing("busy")();
  const rejectedWith =
    (error: Error | undefined): Code =>
    async ({ step }) => {
      await step.run("charge", () => {}, { undo: refundOnRetry, backoff: "1m" });
      if (error !== undefined) throw error;
    };

  it("reports the handler's own error if the replay throws it again", async () => {
    const error = new UnrecoverableError("no stock");
    const order = await startOrder(rejectedWith(error));
    await order.after("2m");
    expect(order.errors.at(-1)).toBe(error);
  });

  it.each([
    ["throws another", new Error("no database")],
    ["returns", undefined],
  ])("reports the stored error if the replay %s", async (_, error) => {
    const order = await startOrder(rejectedWith(new UnrecoverableError("no stock")));
    order.deploy(rejectedWith(error));
    expect(await order.after("2m")).toMatchObject({ cleanUp: "done", error: { message: "no stock" } });
    expect(order.errors).toMatchObject([{ code: "job_failed", details: { id: order.id } }]);
    expect(order.errors[0]?.message).toContain("no stock");
  });

  it("reports its cancellation", async () => {
    const order = await startOrder(awaitPayment);
    await order.collectUndos();
    await order.after("1s");
    expect(order.errors).toMatchObject([{ code: "cancelled", details: { reason: "withdrawn" } }]);
  });
});

describe("a cancelled job", () => {
  async function cancelled(code: Code, next = code) {
    const order = await startOrder(code, ONCE);
    order.deploy(next);
    await order.cancel();
    return { ...order, job: await order.after("2m") };
  }

  const onCancel =
    (cleanUp: Code): Code =>
    (tools) =>
      tools.step.wait("paid").catch(() => tools.step.shield(() => cleanUp(tools)));
  const failedRefund = ({ step }: Tools) => step.run("refund", failing("declined"), ONCE);

  it("has an error of its catch block in lastError, and a failed clean-up", async () => {
    const { job } = await cancelled(onCancel(failing("bug")));
    expect(job.lastError).toMatch(/^Clean-up failed: .*\n.*withdrawn\nThe handler then threw Error: bug/);
    expect(job.cleanUp).toBe("failed");
  });

  it.each<[string, Code, string]>([
    ["throws a step's failure", failedRefund, "declined"],
    ["swallows a step's failure", (tools) => failedRefund(tools).catch(() => {}), "declined"],
    [
      "rethrows a step's failure after a further step",
      (tools) => always(failedRefund(tools), () => tools.step.run("page", () => {})),
      "declined",
    ],
    ["repeats a step's name", ({ step }) => Promise.all([1, 2].map(() => step.sleep("rest", 1))), "called twice"],
    ["nests steps", ({ step }) => step.run("outer", () => step.sleep("inner", 1)), "cannot be nested"],
  ])("has a failed clean-up if its catch block %s", async (_, cleanUp, text) => {
    const { job, errors } = await cancelled(onCancel(cleanUp));
    expect(job.cleanUp).toBe("failed");
    expect(job.lastError).toContain(text);
    expect(job.lastError).not.toContain("The handler then threw");
    expect(errors).toMatchObject([{ code: "clean_up_failed", cause: { code: "cancelled" } }]);
  });

  it.each<[string, Code]>([
    [
      "falls back on another step",
      onCancel((tools) => failedRefund(tools).catch(() => tools.step.run("voucher", () => {}))),
    ],
    [
      "had ignored a failure before the cancellation",
      ({ step }) => Promise.all([step.run("mail", failing("down"), ONCE).catch(() => {}), step.wait("paid")]),
    ],
    [
      "rethrows a failure from before the cancellation",
      ({ step }) => always(step.run("ship", failing("down"), ONCE), () => step.wait("reviewed").catch(() => {})),
    ],
  ])("has no failed clean-up if it %s", async (_, code) => {
    expect((await cancelled(code)).job).toMatchObject({ lastError: "withdrawn", cleanUp: undefined });
  });

  it("keeps its first reason if it is cancelled again during its clean-up", async () => {
    const order = await startOrder(onCancel(({ step }) => step.sleep("settle", "1m")));
    await order.cancel();
    await order.after("1s");
    await order.queue.cancel(order.id, "duplicate");
    expect((await order.after("2m")).lastError).toBe("withdrawn");
  });

  it("leaves the error of a step that was retrying out of lastError", async () => {
    const { job } = await cancelled(({ step }) => step.run("ship", failing("down"), { attempts: 2, backoff: "1h" }));
    expect(job.lastError).toBe("withdrawn");
  });

  it("describes the mismatch of its replay", async () => {
    const { job } = await cancelled(
      versioned(awaitPayment),
      versioned(({ charge }) => charge()),
    );
    expect(job.lastError).toMatch(/^Clean-up failed: The handler did not reach the step/);
    expect(job.lastError).toContain('The handler returned before it called step.wait("paid")');
  });
});

it("a bulk retry skips a job that was undone after an ordinary error", async () => {
  const { queue, done } = await startOrder(({ charge }) => charge().then(failing("bug")), ONCE);
  const onSkip = vi.fn();
  expect([done, await queue.retryJobs({}, { dryRun: true, onSkip })]).toEqual([["refund"], 0]);
  expect(onSkip.mock.calls).toMatchObject([[{ reason: "rejected" }]]);
});
