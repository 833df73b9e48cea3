/** A resource of `await using` that fails to close during an error hides neither error, and leaks no token. */

import { inspect } from "node:util";
import { describe, expect, it } from "vitest";
import { clientError } from "../../../../../src/api/client-error.ts";
import { errorText } from "../../../../../src/core/support/error-text.ts";
import { guardedLogger } from "../../../../../src/core/support/guarded-logger.ts";
import { errorLine } from "../../../../../src/features/job/error-line.ts";
import { controlOf, limiterDelay, restoreControl } from "../../../../../src/features/retry/control-error.ts";
import { EchoMQError, type Handler, isFailure, snooze, UnrecoverableError } from "../../../../../src/index.ts";
import { stepWorld } from "../../../../support/worlds/test-world.ts";

/** Runs `work` with a resource that throws `closing`. */
async function withResource(work: () => unknown, closing = new Error("rollback failed")): Promise<void> {
  await using resources = new AsyncDisposableStack();
  resources.defer(() => Promise.reject(closing));
  await work();
}

const failWith = (error: Error, closing?: Error) => withResource(() => Promise.reject(error), closing);

/** BullMQ's class, which names an error after its subclass. */
const ForeignError = class UnrecoverableError extends Error {
  override name = this.constructor.name;
};
class CardDeclined extends ForeignError {}

const PLACES: [string, (fail: () => Promise<void>) => Handler][] = [
  ["a handler", (fail) => fail],
  [
    "a step",
    (fail) =>
      (_, { step }) =>
        step.run("charge", fail),
  ],
];

describe.each(PLACES)("in %s", (_, handlerOf) => {
  async function died(fail: () => Promise<void>) {
    let runs = 0;
    const { started, finished } = stepWorld(
      handlerOf(() => {
        runs++;
        return fail();
      }),
    );
    const { lastError = "" } = await finished(await started({ attempts: 3, backoff: "1s" }), "dead");
    return { runs, lastError };
  }

  it("both errors are stored, and lists show the first", async () => {
    const { runs, lastError } = await died(() => failWith(new Error("deadlock detected")));
    expect(lastError).toMatch(/includes Error: deadlock detected.*includes Error: rollback failed/s);
    expect(errorLine(lastError)).toContain("(caused by Error: deadlock detected)");
    expect([runs, clientError(lastError, "dead")]).toEqual([3, "The job failed"]);
  });

  it.each<[string, () => Promise<void>]>([
    ["before the resource fails", () => failWith(new UnrecoverableError("Declined"))],
    ["of the resource", () => failWith(new Error("secret"), new UnrecoverableError("Declined"))],
    ["before two resources fail", () => withResource(() => failWith(new UnrecoverableError("Declined")))],
    ["before an outage", () => failWith(new UnrecoverableError("Declined"), new EchoMQError("out_of_memory", "full"))],
    ["that extends BullMQ's", () => Promise.reject(new CardDeclined("Declined"))],
    ["that extends BullMQ's, before the resource fails", () => failWith(new CardDeclined("Declined"))],
  ])("an UnrecoverableError %s ends the job, and HTTP callers read its message", async (_, fail) => {
    const { runs, lastError } = await died(fail);
    expect([runs, clientError(lastError, "dead")]).toEqual([1, "Declined"]);
  });
});

it("a journal gives a replay both errors", async () => {
  const seen: unknown[] = [];
  const { started, finished } = stepWorld(async (_, { step }) => {
    const charge = step.run("charge", () => failWith(new Error("deadlock detected")), { attempts: 1 });
    await charge.catch((error: Error) => seen.push(error.cause));
    await step.sleep("pause", "1h");
  });
  await finished(await started());
  const cause = { name: "SuppressedError", errors: [{ message: "deadlock detected" }, { message: "rollback failed" }] };
  expect(seen).toMatchObject([cause, cause]);
});

const cancelled = new EchoMQError("cancelled", "The job was cancelled");
const permit = { limiter: "api", line: "q", level: 0, cost: 1, unusedOffer: undefined };
const outage = new Error("account suspended");
restoreControl(outage, { kind: "unrecoverable", isOutage: true });

it.each([
  ["a snooze", snooze("1m"), undefined],
  ["a limiter's refusal", limiterDelay(5, permit), { kind: "delay", ms: 5, permit }],
  ["an error that no retry can end", outage, { kind: "unrecoverable", isOutage: true }],
  ["an error that only wraps a rejection", new Error("", { cause: new UnrecoverableError() }), undefined],
])("a failure to close after %s asks for the expected action", (_, first, expected) => {
  expect(controlOf(new SuppressedError(new Error("rollback failed"), first))).toEqual(expected);
});

it.each([
  ["a failure to close after a cancellation", new SuppressedError(new Error("rollback failed"), cancelled), true],
  ["a cancellation while closing after a failure", new SuppressedError(cancelled, new Error("deadlock")), true],
  ["a cancellation in both parts", new SuppressedError(new Error("", { cause: cancelled }), cancelled), false],
  ["a cancellation among other errors", new AggregateError([new Error("timeout"), cancelled]), false],
  ["a full server in one part", new SuppressedError(new Error(), new EchoMQError("out_of_memory", "full")), false],
])("isFailure judges %s", (_, thrown, expected) => {
  expect(isFailure(thrown)).toBe(expected);
});

it.each([
  ["an error's property", Object.assign(new Error("status 500"), { config: { token: "t0ken" } }), "status 500"],
  ["a thrown object", { status: 500, token: "t0ken" }, "an object with status 500"],
  ["a validator's errors", Object.assign(new Error("invalid"), { errors: [{ message: "t0ken" }] }), "invalid"],
])("a log line has both errors, but no token in %s", (_, part, shown) => {
  const lines: string[] = [];
  const keep = (text: string, fields: unknown) =>
    void lines.push(text, inspect(fields, { depth: 9, showHidden: true }));
  const logger = guardedLogger({ debug: keep, info: keep, warn: keep, error: keep });
  logger.error("A job failed", { error: new SuppressedError(new Error("logout failed"), part) });
  logger.error("A job failed", { error: new SuppressedError(part, new Error("deadlock")) });
  logger.error("A child died", { error: errorText(new SuppressedError({ token: "t0ken" }, { token: "t0ken" })) });
  expect(lines[0]).toContain(shown);
  expect(lines[1]).toContain("logout failed");
  expect(lines.join()).not.toContain("t0ken");
});
