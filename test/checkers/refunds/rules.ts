/** The rules of docs/guide/undo.md and workflow-failures.md, as a customer and an accountant would check them. */

import { applyRules, type Violation } from "../runner/checker.ts";
import type { Program } from "./generator.ts";
import type { History, View } from "./player.ts";

/** How long a running handler may take to learn of a cancellation, in units. */
const NOTICE_UNITS = 8;

const isUnfinished = ({ state }: View) => state !== "dead" && state !== "completed";

function isNamed(step: string, { jobs }: History): boolean {
  return jobs.some(({ cleanUp, lastError }) => cleanUp === "failed" && lastError?.includes(`"${step}"`));
}

/** A workflow is blocked, or a plain child is waiting out an outage, which its parent reports within an hour. */
function isHeldUp({ jobs }: History): boolean {
  return jobs.some((job) => job.blocked || (job.name === "ship" && isUnfinished(job) && job.lastError !== undefined));
}

/** What the customer has of an item in the end. */
function standingOf(item: string, { ledger }: History) {
  const count = (fact: "charged" | "refunded" | "shipped" | "recalled") => ledger.all(fact, item).length;
  return { payments: count("charged") - count("refunded"), parcels: count("shipped") - count("recalled") };
}

/** Whether something but an outage can have made the order give up. */
function hasReasonToGiveUp({ items }: Program, { ledger }: History): boolean {
  const hasOwnAttempts = items.some(({ label }) => label?.attemptsIn === "call");
  const reason = ledger.first("stopped") ?? ledger.first("rejected");
  return reason !== undefined || (hasOwnAttempts && ledger.first("failed to reach", "printer") !== undefined);
}

const RULES = {
  *everyChargeIsAccountedFor({ items }: Program, history: History) {
    for (const { name } of items) {
      const { payments, parcels } = standingOf(name, history);
      if (payments > parcels && !isNamed(`charge-${name}`, history) && !isHeldUp(history))
        yield `${name} is charged, but not shipped, refunded or named`;
    }
  },

  *everyParcelIsAccountedFor({ items }: Program, history: History) {
    for (const { name } of items) {
      const { payments, parcels } = standingOf(name, history);
      if (parcels > payments && !isNamed(`ship-${name}`, history) && !isHeldUp(history))
        yield `${name} is shipped and refunded, and no clean-up names its shipment`;
    }
  },

  *nothingHappensTwice({ items }: Program, { ledger }: History) {
    for (const { name } of items)
      for (const fact of ["charged", "shipped"] as const)
        if (ledger.all(fact, name).length > 1) yield `${name} is ${fact} twice`;
  },

  *outagesRefundNothing(program: Program, history: History) {
    if (hasReasonToGiveUp(program, history)) return;
    for (const { subject } of history.ledger.all("refunded")) yield `${subject} is refunded without a reason`;
    const hasEnded = program.outage?.units !== Infinity;
    if (hasEnded && history.ledger.first("returned") === undefined) yield "the order has not recovered";
  },

  *jobsEndOrAreReported({ outage, hasReceipt }: Program, history: History) {
    const isStillDown = outage?.units === Infinity;
    const awaitsReceipt = hasReceipt && outage?.service === "mail";
    if (isStillDown && (isHeldUp(history) || awaitsReceipt)) return;
    for (const { name, state } of history.jobs.filter(isUnfinished)) yield `${name} is still ${state}`;
  },

  *cancelledOrdersStartNoShipment(_: Program, { ledger }: History) {
    const stoppedAt = ledger.first("stopped")?.at ?? Infinity;
    // The worker that takes over from a crashed one passes a cancellation on to the children late.
    if (ledger.first("crashed") !== undefined) return;
    for (const { subject, at } of ledger.all("reached its shipment"))
      if (at > stoppedAt + NOTICE_UNITS && ledger.first("shipped", subject) !== undefined)
        yield `${subject} is shipped, although the order was stopped before`;
  },

  *startedPayoutsAreNotRefunded(program: Program, history: History) {
    const { items, layout } = program;
    const hasOtherBranches = layout === "parallel" && items.length > 1;
    // A branch that fails aborts the others. The clean-up then names the shipment.
    if (hasOtherBranches && items.some(({ isRejected, label }) => isRejected || label?.attemptsIn === "call")) return;
    for (const { name, ship } of items) {
      const { payments, parcels } = standingOf(name, history);
      if (ship.startsWith("shielded") && parcels > payments) yield `${name} is refunded after its shielded shipment`;
    }
  },

  *unawaitedStepsFinish({ hasReceipt }: Program, { ledger, hasCompleted }: History) {
    // A cancellation or a deadline ends the wait for them.
    if (ledger.first("stopped") !== undefined) return;
    if (hasReceipt && hasCompleted && ledger.first("mailed") === undefined) yield "the order has no receipt";
  },

  *returnedHandlersAreNotUndone(_: Program, { ledger }: History) {
    const returnedAt = ledger.first("returned")?.at ?? Infinity;
    // A crash can lose the return.
    if ((ledger.first("stopped")?.at ?? Infinity) < returnedAt + 1 || ledger.first("crashed") !== undefined) return;
    for (const { subject } of ledger.all("refunded")) if (returnedAt < Infinity) yield `${subject} is refunded`;
  },

  *skippedCleanUpIsReported({ van }: Program, history: History) {
    const { ledger, jobs } = history;
    // An error that the handler already threw before the cancellation is not reported, as the guide says.
    const failedAt = ledger.first("failed to reach", "cloud")?.at ?? Infinity;
    if (van === "after a login" && failedAt <= (ledger.first("stopped")?.at ?? 0)) return;
    const isStopped = ledger.first("stopped") !== undefined && ledger.first("rejected") === undefined;
    // The `try` block starts when the step that rents the van has returned.
    if (!isStopped || ledger.first("rented") === undefined || ledger.first("charged") === undefined) return;
    const isReported = jobs.some(({ name, cleanUp }) => name === "order" && cleanUp === "failed") || isHeldUp(history);
    if (ledger.first("gave back") === undefined && !isReported) yield "the van is still rented";
  },

  *failedCleanUpsAreKept(_: Program, { alarms, jobs }: History) {
    for (const alarm of alarms) if (!jobs.some(({ id }) => id === alarm)) yield `${alarm} has been deleted`;
  },
};

export function violationsOf(program: Program, history: History): Violation[] {
  return applyRules(RULES, program, history);
}
