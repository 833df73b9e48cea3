/** Checks a history against docs/guide/guarantees.md. Each rule yields one sentence per violation. */

import type { Violation } from "../runner/checker.ts";
import { Facts } from "./facts.ts";
import type { History } from "./history.ts";
import type { Program } from "./program.ts";
import * as accounting from "./rules/accounting.ts";
import * as deadlines from "./rules/deadlines.ts";
import * as dependencies from "./rules/dependencies.ts";
import * as deploys from "./rules/deploys.ts";
import * as exclusivity from "./rules/exclusivity.ts";
import * as folder from "./rules/folder.ts";
import * as freezes from "./rules/freezes.ts";
import * as identity from "./rules/identity.ts";
import * as logs from "./rules/logs.ts";
import * as output from "./rules/output.ts";
import * as sharing from "./rules/sharing.ts";
import * as steps from "./rules/steps.ts";
import * as stopping from "./rules/stopping.ts";
import * as tags from "./rules/tags.ts";
import * as waits from "./rules/waits.ts";

/**
 * The rules of each guarantee. 1 to 9 have their numbers on the page, and the other numbers are the checker's own. 10
 * and 13 are the page's sections on fencing tokens and stalls. 11 is in steps.md, 12 in live-output.md, 14 in
 * file-storage.md, 15 in monitoring.md, and 16 in telemetry.md.
 */
const RULES: Record<number, readonly ((facts: Facts) => Iterable<string>)[]> = {
  1: [dependencies.requiredChildrenCompleteFirst, dependencies.everyJobFinishes],
  2: [
    exclusivity.exclusiveJobsNeverOverlap,
    exclusivity.exclusivityLastsBetweenRuns,
    exclusivity.orderedLanesKeepOrder,
    exclusivity.concurrencyLimitsHold,
    deploys.limitsFollowTheDeploy,
    sharing.limitersHold,
    sharing.poolsHold,
    exclusivity.jobsMoveToTheirLanes,
    exclusivity.drainOverlooksNoJob,
  ],
  3: [
    deadlines.timeoutsStartWithTheHandler,
    deadlines.pollingHidesNoHang,
    deadlines.onlyHandlersUseAttempts,
    deadlines.jobsGetTheDefaultAttempts,
    deadlines.expiryRunsUntilTheStart,
    deadlines.deadlinesHold,
    deadlines.onlyDeadlinesCountAsDeadlines,
    waits.waitsInSecondsLastASecond,
    deadlines.stuckHandlersShowInHealth,
  ],
  4: [
    stopping.stoppedWorkersStartNothing,
    stopping.workersSurviveTrouble,
    deploys.signalsDisturbNoHandler,
    deploys.signalsAreNoCrashes,
  ],
  5: [
    accounting.rejectedCallsStoreNothing,
    accounting.operatorCallsSucceed,
    accounting.noJobIsLost,
    accounting.deathsAreReportedOnce,
    accounting.addAndWaitGetsItsResult,
    accounting.addAndWaitNamesCancellation,
    accounting.schemasAlwaysApply,
    tags.tagsFindTheirJobs,
  ],
  6: [accounting.retentionHolds, accounting.nothingStaysBehind],
  7: [stopping.cancellationIsImmediate],
  8: [accounting.streamsAcceptSeveralWriters],
  9: [identity.workHasOneId],
  10: [identity.tokensAreUnique, identity.completedJobsStayCompleted],
  11: [
    steps.storedStepsAreFinal,
    steps.stepKeysAreConstant,
    steps.messagesArriveOnce,
    steps.addingSendsLoseNothing,
    steps.keysOutlastJobs,
    tags.messagesReachOnlyTheirTag,
  ],
  12: [output.outputHasNoGapOrRepeat],
  13: Object.values(freezes),
  14: Object.values(folder),
  15: Object.values(logs),
  16: [steps.callsArePublishedOnce],
};

export function violationsOf(program: Program, history: History): Violation[] {
  const facts = new Facts(program, history);
  return Object.entries(RULES).flatMap(([guarantee, rules]) =>
    rules.flatMap((rule) => [...rule(facts)].map((text) => ({ rule: rule.name, scope: scopeOf(guarantee), text }))),
  );
}

export function scopeOf(guarantee: number | string): string {
  return `guarantee ${guarantee}`;
}
