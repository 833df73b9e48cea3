/** When several things happen to one attempt, its settlement and its middleware follow the one that matters most. */

import { expect, it } from "vitest";
import { snooze } from "../../../../../src/features/retry/control-error.ts";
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
const PERMIT = { limiter: "api", line: "api:", level: 0, cost: 1, unusedOffer: undefined };

const EVENTS = {
  timeout: ({ run }) => run.stop(TIMEOUT),
  cancel: ({ run }) => run.stop(CANCELLED),
  shutdown: ({ run }) => run.stop(CLOSING),
  loss: ({ lease, run }) => lease.lose() && run.stop(new EchoMQError("lease_lost", "Lost")),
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

it.each<[Events, string, Ending]>([
  [["children"], "awaiting_children", RETURNED],
  [["children", "timeout"], "awaiting_children", THREW],
  [["children", "cancel"], "cancelled", RETURNED],
  [["children", "loss"], "lease_lost", RETURNED],
  [["loss"], "completed", RETURNED],
  [["cancel"], "completed", RETURNED],
  [["cancel"], "cancelled", { ...THREW, isInvalid: true }],
  [["timeout"], "failed", SNOOZED],
  [["workflowCancel"], "cancelled", RETURNED],
  [["workflowCancel"], "failed", THREW],
  [["workflowCancel", "timeout"], "failed", RETURNED],
  [["death", "timeout"], "workflow_died", THREW],
  [["death", "loss"], "lease_lost", THREW],
  [["refusal"], "snoozed", SNOOZED],
  [["refusal", "message"], "permit_refused", THREW],
  [["refusal", "steps"], "completed", RETURNED],
])("after %j, an attempt ends as %s", (events, reason, ending) => {
  expect(decideSettlement(after(events), ending, 0).reason).toBe(reason);
});

it.each<[Events, Ending, Ending]>([
  [["death", "timeout"], THREW, THREW],
  [["refusal", "steps"], RETURNED, RETURNED],
  [["refusal", "message"], RETURNED, { error: expect.any(Error) }],
  [["refusal"], SNOOZED, SNOOZED],
  [["cancel"], RETURNED, RETURNED],
  [["cancel"], THREW, { error: CANCELLED }],
  [["loss"], RETURNED, RETURNED],
  [["shutdown"], RETURNED, { error: CLOSING }],
])("after %j, middleware sees the ending that counts (%#)", (events, ending, seen) => {
  const attempt = after(events);
  expect(decidedEnding(attempt, ending, attempt.run.stopReason)).toEqual(seen);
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
