/** How an attempt ends, rule by rule. Endings that the server cannot tell apart have their own reasons. */

import { describe, expect, test } from "vitest";
import {
  DelayedError,
  limiterDelay,
  RateLimitError,
  RequeueError,
  sandboxDelay,
  snooze,
  UnrecoverableError,
} from "../../../../../src/features/retry/control-error.ts";
import { Attempt } from "../../../../../src/features/worker/attempt/attempt.ts";
import { permitOf } from "../../../../../src/features/worker/attempt/permit-state.ts";
import { opOf, type Settlement } from "../../../../../src/features/worker/attempt/settlement.ts";
import { decideSettlement } from "../../../../../src/features/worker/settlement/decide-settlement.ts";
import { workflowOf } from "../../../../../src/features/worker/workflow/workflow-state.ts";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";

const PERMIT = { limiter: "api", line: "api:", level: 0, cost: 1, unusedOffer: undefined };

function setup(): Attempt {
  const claimed = { id: "a", token: 1, name: "", opts: "", lane: "", stalled: 0, deferred: 0 };
  return new Attempt(claimed as unknown as Attempt["claimed"], 0, 0);
}

test.each([
  ["snoozed", "delay", snooze(5)],
  ["permit_refused", "delay", limiterDelay(5, PERMIT)],
  ["server_trouble", "delay", new EchoMQError("disconnected", "The connection was lost")],
  ["no_sandbox", "delay", sandboxDelay(5)],
  ["requeued", "requeue", new RequeueError()],
  ["interrupted", "requeue", new EchoMQError("closing", "The worker is closing")],
])("%s is sent as a %s", (reason, op, error) => {
  const decision = decideSettlement(setup(), { error }, 0);
  expect([decision.reason, opOf(decision as Settlement)]).toEqual([reason, op]);
});

test("a handler that swallows a refusal has not completed", () => {
  const attempt = setup();
  permitOf(attempt).noteRefusal("api", { ms: 5, permit: PERMIT });
  expect(decideSettlement(attempt, { value: 1 }, 0)).toEqual({ reason: "permit_refused", delayMs: 5, permit: PERMIT });
});

test("a plain job completes without workflow or permit state", () => {
  const attempt = setup();
  expect(decideSettlement(attempt, { value: 1 }, 0)).toMatchObject({ reason: "completed", value: 1 });
  expect([attempt.workflow, attempt.permit, attempt.settlement]).toEqual([undefined, undefined, undefined]);
});

test("a plain handler that throws a job_timeout of its own has failed, although it had waited for the server", () => {
  const attempt = setup();
  attempt.run.noteServerWait();
  const error = new EchoMQError("job_timeout", "Another job ran out of time");
  expect(decideSettlement(attempt, { error }, 0)).toEqual({ reason: "failed", error });
});

const plain = new Error("down");
const timeout = new EchoMQError("job_timeout", "The job ran out of time");
const cancel = new EchoMQError("cancelled", "The job was cancelled");
const closing = new EchoMQError("closing", "The worker is closing");
const crash = new EchoMQError("sandbox_crashed", "The sandbox has died");
const stepFailure = new EchoMQError("step_failed", "A step has failed");
const saveCrash = async () => {};

/** What can happen to an attempt while its handler runs. */
const EVENTS = {
  lost: ({ lease }) => lease.lose(),
  watched: ({ run }) => run.setContext({ isWatched: true, abort() {}, cancel() {}, handOver() {} }),
  unwatched: ({ run }) => run.setContext({ isWatched: false, abort() {}, cancel() {}, handOver() {} }),
  suspended: ({ run }) => run.setSuspend(async () => {}),
  timedOut: ({ run }) => run.stop(timeout),
  cancelled: ({ run }) => run.stop(cancel),
  closed: ({ run }) => run.stop(closing),
  waited: ({ run }) => run.noteServerWait(),
  refused: (attempt) => permitOf(attempt).noteRefusal("api", { ms: 5, permit: PERMIT }),
  permitted: (attempt) => permitOf(attempt),
  messages: (attempt) => workflowOf(attempt).noteMessage(),
  steps: (attempt) => workflowOf(attempt).noteSteps(),
  stepsCancelled: (attempt) => workflowOf(attempt).noteCancel(cancel),
  cleaningUp: (attempt) => workflowOf(attempt).setCrashSaver(saveCrash),
  died: (attempt) => workflowOf(attempt).noteDeath({ text: "Error: declined" }),
} satisfies Record<string, (attempt: Attempt) => unknown>;

type Events = (keyof typeof EVENTS)[];

function attemptAfter(events: Events): Attempt {
  const attempt = setup();
  for (const event of events) EVENTS[event](attempt);
  return attempt;
}

test.each<[Events, object]>([
  [["watched"], { reason: "completed", value: 1 }],
  [["lost"], { reason: "completed" }],
  [["lost", "unwatched"], { reason: "completed" }],
  [["lost", "watched"], { reason: "lease_lost" }],
  [["suspended"], { reason: "awaiting_children" }],
  [["suspended", "lost"], { reason: "lease_lost" }],
  [["suspended", "cancelled"], { reason: "cancelled" }],
  [["suspended", "closed"], { reason: "awaiting_children" }],
  [["suspended", "timedOut"], { reason: "awaiting_children" }],
  [["timedOut"], { reason: "failed", error: timeout }],
  [["cancelled"], { reason: "completed" }],
  [["closed"], { reason: "completed" }],
  [["steps"], { reason: "completed" }],
  [["steps", "stepsCancelled"], { reason: "cancelled", error: cancel }],
  [["permitted"], { reason: "completed" }],
  [["refused", "messages"], { reason: "permit_refused" }],
  [["refused", "steps"], { reason: "completed" }],
])("a handler that returns after %j ends as %j", (events, expected) => {
  expect(decideSettlement(attemptAfter(events), { value: 1 }, 0)).toMatchObject(expected);
});

describe("a handler that throws", () => {
  test.each<[string, Events, unknown, object]>([
    ["an error", [], plain, { reason: "failed", error: plain }],
    ["an error", ["suspended"], plain, { reason: "awaiting_children" }],
    ["an error", ["lost", "died"], plain, { reason: "lease_lost" }],
    ["an error", ["died", "cancelled"], plain, { reason: "workflow_died", error: plain, text: "Error: declined" }],
    ["an error", ["cancelled"], plain, { reason: "cancelled", error: cancel }],
    ["an error", ["closed"], plain, { reason: "failed", error: plain }],
    ["an error", ["steps", "stepsCancelled"], plain, { reason: "failed", error: plain }],
    ["the cancellation", ["steps", "stepsCancelled"], cancel, { reason: "cancelled" }],
    ["another job's cancellation", ["steps"], cancel, { reason: "failed" }],
    ["a crash", [], crash, { reason: "failed" }],
    ["a crash", ["cleaningUp"], crash, { reason: "sandbox_died", error: crash, saveCrash: expect.any(Function) }],
    ["a crash", ["cleaningUp", "closed"], crash, { reason: "failed" }],
    ["a crash", ["cleaningUp", "lost"], crash, { reason: "sandbox_died" }],
    ["an error", ["cleaningUp"], plain, { reason: "failed" }],
    ["an error", ["cleaningUp", "timedOut"], plain, { reason: "sandbox_died" }],
    ["a snooze", ["timedOut"], snooze(5), { reason: "failed", error: timeout }],
    ["an error", ["waited"], plain, { reason: "failed", error: plain }],
    ["an error", ["timedOut", "waited"], plain, { reason: "server_trouble", error: timeout }],
    ["an error", ["steps", "timedOut", "waited"], plain, { reason: "server_trouble", error: timeout }],
    ["a timeout", ["steps", "waited"], timeout, { reason: "server_trouble" }],
    ["a timeout", ["steps"], timeout, { reason: "failed" }],
    ["a timeout", ["messages", "waited"], timeout, { reason: "failed" }],
    ["a step's failure", ["steps"], stepFailure, { reason: "unrecoverable", error: stepFailure }],
    ["a step's failure", [], stepFailure, { reason: "failed" }],
    ["an error", ["refused"], plain, { reason: "permit_refused" }],
    ["an error", ["refused", "steps"], plain, { reason: "failed" }],
    ["a snooze", ["refused"], snooze(7), { reason: "snoozed", delayMs: 7 }],
    ["a time", [], new DelayedError(new Date(2e12)), { reason: "snoozed", atMs: 2e12 }],
    ["a decision", [], new UnrecoverableError("no"), { reason: "unrecoverable", text: expect.stringContaining("no") }],
    ["a limit", [], new RateLimitError(5000), { reason: "rate_limited", scope: "queue", delayMs: 5000 }],
    ["a lane's limit", [], new RateLimitError(5, { scope: "lane" }), { reason: "rate_limited", scope: "lane" }],
  ])("%s after %j", (_name, events, error, expected) => {
    expect(decideSettlement(attemptAfter(events), { error }, 0)).toMatchObject(expected);
  });

  test.each<[Events, boolean, string]>([
    [[], true, "invalid"],
    [[], false, "unrecoverable"],
    [["timedOut"], true, "failed"],
  ])("after %j, with isInvalid: %s, ends as %s", (events, isInvalid, reason) => {
    expect(decideSettlement(attemptAfter(events), { error: new UnrecoverableError(), isInvalid }, 0).reason).toBe(
      reason,
    );
  });
});
