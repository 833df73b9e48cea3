/** When several things happen to one attempt, its settlement and its middleware follow the one that matters most. */

import { expect, it } from "vitest";
import {
  limiterDelay,
  ParkedError,
  snooze,
  UnrecoverableError,
} from "../../../../../src/features/retry/control-error.ts";
import { Attempt } from "../../../../../src/features/worker/attempt/attempt.ts";
import { LeasedAttempts, startUntracked } from "../../../../../src/features/worker/attempt/leased-attempts.ts";
import { permitOf } from "../../../../../src/features/worker/attempt/permit-state.ts";
import { decideSettlement, type Ending } from "../../../../../src/features/worker/settlement/decide-settlement.ts";
import { decidedEnding } from "../../../../../src/features/worker/settlement/decided-ending.ts";
import { workflowOf } from "../../../../../src/features/worker/workflow/workflow-state.ts";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";

const RETURNED = { value: 7 };
const THREW = { error: new Error("No") };
const SNOOZED = { error: snooze(9) };
const CANCELLED = new EchoMQError("cancelled", "Cancelled");
const TIMEOUT = new EchoMQError("job_timeout", "Too slow");
const CLOSING = new EchoMQError("closing", "Closing");
const LOST = new EchoMQError("lease_lost", "Lost");
const PARKED = { error: expect.any(ParkedError) };
const PERMIT = { limiter: "api", line: "api:", level: 0, cost: 1, unusedOffer: undefined };
const REFUSED = { error: limiterDelay(5, PERMIT) };

const EVENTS = {
  timeout: ({ run }) => run.stop(TIMEOUT),
  cancel: ({ run }) => run.stop(CANCELLED),
  shutdown: ({ run }) => run.stop(CLOSING),
  loss: ({ lease, run }) => lease.lose() && run.stop(LOST),
  children: ({ run }) => run.setSuspend(async () => {}),
  refusal: (attempt) => permitOf(attempt).noteRefusal("api", { ms: 5, permit: PERMIT }),
  message: (attempt) => workflowOf(attempt).noteMessage(),
  steps: (attempt) => workflowOf(attempt).noteSteps(),
  workflowCancel: (attempt) => workflowOf(attempt).noteCancel(CANCELLED),
  death: (attempt) => workflowOf(attempt).noteDeath({ text: "Declined" } as never),
} satisfies Record<string, (attempt: Attempt) => unknown>;
type Events = (keyof typeof EVENTS)[];

const claim = () => new Attempt({ id: "a", token: 1, opts: "", stalled: 0, deferred: 0 } as never, 0, 0);

function after(events: Events): Attempt {
  const attempt = claim();
  startUntracked(attempt);
  for (const event of events) EVENTS[event](attempt);
  return attempt;
}

/** Each row has the events, the settlement's reason, the handler's ending, and what middleware and spans see of it. */
it.each<[Events, string, Ending, Ending]>([
  [["children"], "awaiting_children", RETURNED, PARKED],
  [["loss"], "completed", RETURNED, RETURNED],
  [["cancel"], "completed", RETURNED, RETURNED],
  [["cancel"], "cancelled", THREW, { error: CANCELLED }],
  [["cancel"], "cancelled", { ...THREW, isInvalid: true }, { error: CANCELLED }],
  [["timeout"], "failed", SNOOZED, { error: TIMEOUT }],
  [["workflowCancel", "timeout"], "failed", RETURNED, { error: TIMEOUT }],
  [["death", "timeout"], "workflow_died", THREW, THREW],
  [["refusal"], "snoozed", SNOOZED, SNOOZED],
  [["refusal", "message"], "permit_refused", THREW, REFUSED],
  [["refusal", "message"], "permit_refused", RETURNED, REFUSED],
  [["refusal", "steps"], "completed", RETURNED, RETURNED],
  // A shutdown settles the attempt itself, so the decision for a late return is not used.
  [["shutdown"], "completed", RETURNED, { error: CLOSING }],
  // `decidedEnding` does not read a workflow's cancellation. It leaves that to the step engine.
  [["workflowCancel"], "cancelled", RETURNED, RETURNED],
  [["workflowCancel"], "failed", THREW, THREW],
  [["children", "timeout"], "awaiting_children", THREW, PARKED],
  [["children"], "awaiting_children", { error: new UnrecoverableError() }, PARKED],
  [["children", "cancel"], "cancelled", RETURNED, { error: CANCELLED }],
  [["children", "loss"], "lease_lost", RETURNED, { error: LOST }],
  // Middleware and spans see the error that the workflow dies of, although another worker must store its death.
  [["death", "loss"], "lease_lost", THREW, THREW],
])("after %j, an attempt ends as %s (%#)", (events, reason, ending, seen) => {
  const attempt = after(events);
  expect({
    reason: decideSettlement(attempt, ending, 0).reason,
    seen: decidedEnding(attempt, ending, attempt.run.stopReason),
  }).toEqual({ reason, seen });
});

it("an attempt that has ended counts nowhere, and can neither leave nor request a slot", () => {
  const leased = new LeasedAttempts();
  const attempt = claim();
  leased.add(attempt, undefined);
  leased.move(attempt, "running");
  leased.move(attempt, "settled");
  leased.end(attempt);
  leased.requestSlot(attempt, () => {});
  expect(leased.leaveSlot(attempt, 1)).toBe(false);
  expect(leased).toMatchObject({ size: 0, buffered: 0, inSlots: 0, hasSlotRequests: false });
});
