/** Endings that the server cannot tell apart still have their own reasons. */

import { expect, test } from "vitest";
import { limiterDelay, RequeueError, sandboxDelay, snooze } from "../../../../../src/features/retry/control-error.ts";
import { Attempt } from "../../../../../src/features/worker/attempt/attempt.ts";
import { permitOf } from "../../../../../src/features/worker/attempt/permit-state.ts";
import { opOf, type Settlement } from "../../../../../src/features/worker/attempt/settlement.ts";
import { decideSettlement } from "../../../../../src/features/worker/settlement/decide-settlement.ts";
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
