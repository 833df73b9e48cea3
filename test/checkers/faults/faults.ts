/**
 * The faults that the checkers must find. Each is a list of edits: a file in `src/`, a text that occurs once in it, and
 * its replacement. If you change that text, plant the same fault in the new code.
 */

type Edit = readonly [path: string, from: string, to: string];

const SETTLEMENT = "features/worker/settlement/decide-settlement.ts";
const DEDUPLICATION = "transition/logic/enqueue/dedup-rows.ts";
const NEWER_DATA = "transition/logic/enqueue/newer-data.ts";
const LINES = "transition/store/limits/lines.ts";
const DECIDE_RETRY = "features/recovery/decide-retry.ts";
const RETRY_CHANGES = "features/steps/repair/retry-changes.ts";
const RETRY_UPDATES = "features/steps/repair/retry-updates.ts";
const RETRY_LOSSES = "features/recovery/retry/retry-losses.ts";
const JOB_ENDING = "features/steps/clean-up/job-ending.ts";
const CANCEL_FORECAST = "features/steps/operator/cancel-forecast.ts";
const ACK_DELAY = "features/worker/claim/ack-delay.ts";
const START_BUFFER = "features/worker/claim/start-buffer.ts";
const TURN_LOOP = "features/worker/claim/turn-loop.ts";
const SEND = "features/steps/messages/send-message.ts";

export const FAULTS = {
  // Plain jobs and flows.
  "a parent starts after its first child": [
    ["transition/logic/finish/parent.ts", "if (left === 0 && fields[", "if (fields["],
  ],
  "a parent is never released": [
    ["transition/logic/finish/parent.ts", "if (left === 0 && fields[", "if (left < 0 && fields["],
  ],
  "a waiting parent does not hold its lane": [["transition/flow/park.ts", "holdLane(s, base, id, lane);", ";"]],
  "the crash limit opens an ordered lane": [
    ["transition/logic/retry/stalled.ts", "holdForDead(s, base, id, group);", ";"],
  ],
  "a retried holder goes last": [
    ["transition/logic/revive/revive.ts", "goFirst(s, base, id, lane, fields[FINISHED.priority]);", ";"],
  ],
  "a singleton job takes its lane's own limit": [
    [
      "transition/logic/deduplication/exclusive-lane.ts",
      "setLimit(s, base, lane, isPostponed ? 1 : limit);",
      "setLimit(s, base, lane, limit);",
    ],
  ],
  "a timeout strikes at half its time": [
    [
      "features/worker/handler/time-limits.ts",
      "timeoutAfter(ports.clock, leftMs,",
      "timeoutAfter(ports.clock, leftMs / 2,",
    ],
  ],
  "a requeue uses an attempt": [
    [
      SETTLEMENT,
      "if (control !== undefined) return",
      'if (control !== undefined && control.kind === "unrecoverable") return',
    ],
  ],
  "a start does not end a job's expiry": [
    ["transition/logic/claim/claim-ttl.ts", "if (pass.started !== false) clearDeadlines(s, claim, pass.started);", ""],
  ],
  "a prefetched job is deleted at its deadline": [
    ["transition/logic/claim/reservation.ts", 'readStopCause(s, row) === "deadline"', "false"],
  ],
  "a long window takes an awaited job": [["transition/logic/claim/claim.ts", "job[job.length - 2] === false", "true"]],
  "a long window takes a child": [["transition/logic/claim/claim.ts", "job[job.length - 1] === false", "true"]],
  "a long window takes a job with a jobId": [
    ["transition/logic/claim/claim.ts", "? job[PREFETCHED_DEDUP] === false &&", "?"],
  ],
  "a long window takes jobs beside a limit": [["transition/logic/turn/prefetch.ts", " || claim.isLongWindow", ""]],
  "a long window delays a job with a deadline": [[ACK_DELAY, "attempt.hasDeadline ? 0 :", ""]],
  "a long window exceeds 50 ms": [
    ["features/worker/claim/prefetch-size.ts", "LONG_WINDOW_MS_MAX = 50", "LONG_WINDOW_MS_MAX = 99"],
  ],
  "a long delay holds later reports": [[ACK_DELAY, " && this.#endsAt <= now + delayMs", ""]],
  "the last job of a backlog waits for others": [[TURN_LOOP, "this.#leased.running > 0 && ackDelay", "ackDelay"]],
  "starts are announced late": [[ACK_DELAY, "ACK_DELAY_MS_MAX = 5", "ACK_DELAY_MS_MAX = 50"]],
  "prefetched jobs wait for hung handlers": [[START_BUFFER, "if (isOnTime && ", "if (false && "]],
  "prefetched jobs start after a blocked event loop": [[START_BUFFER, "now >= attempt.startBy ||", ""]],
  "a free slot waits for a delayed completion": [
    [TURN_LOOP, "if (hasSuccessor && ", "if ("],
    [TURN_LOOP, "const wantsJobs = ", "const wantsJobs = !this.#local.ackDelay.isOn && "],
  ],
  "a logger gets an error whole": [
    ["core/support/logged-error.ts", "seen.add(thrown);", "if (depth === 0) return thrown;"],
  ],
  "stalls of the event loop go unnoticed": [["core/support/timer-time.ts", "clock.isExact !== true", "false"]],
  "polling for children is not timed": [
    ["features/worker/calls/children.ts", "isPolling ? reply : this.#untimed(reply)", "this.#untimed(reply)"],
  ],
  "an add cannot replace a cancelled job": [
    ["transition/logic/enqueue/cancelled-holder.ts", "if (!isCancelled(s, jobKey(base, holder)) ||", "if (true ||"],
  ],
  "an add replaces the data of a started workflow": [
    [DEDUPLICATION, 'if (slot.fields[ROW.suspended] === "1") return true;', "return false;"],
  ],
  "an add misses the dead job of its ID": [[NEWER_DATA, "supersedePointed(s, base, update.name, update.taker);", ";"]],
  "a retried holder follows its newer data": [
    ["transition/logic/revive/retry-finished.ts", "!(heldLane && isHeldInLane(", "!(false && isHeldInLane("],
  ],
  "new data keeps a started job's ID": [[NEWER_DATA, "return !hasChildList(s, row);", "return false;"]],
  "new data ends a provider's wait": [[NEWER_DATA, "return until > s.now() ? until : 0;", "return 0;"]],
  "an add is dropped while its job runs": [
    [DEDUPLICATION, '"latest" ? FOLLOW : SUPPRESS', '"latest" ? SUPPRESS : SUPPRESS'],
  ],
  "recent failures are deleted, and old ones stay": [
    ["transition/logic/retry/dead-trim.ts", "countDeadUntil(s, base, s.now() - recentMs)", "Math.max(0, excess - 100)"],
  ],
  "a count deletes kept jobs": [
    ["transition/logic/finish/count-trim.ts", "return marked > trim.count;", "return false;"],
  ],
  "kept jobs stop a count": [["transition/logic/finish/count-trim.ts", "else if (isSettled) {", "else if (false) {"]],
  "kept jobs outrun a count": [["transition/logic/finish/count-trim.ts", "trim.indexedMost > 0 &&", "false &&"]],
  "a stored age applies only to later jobs": [
    ["transition/logic/finish/stored-age.ts", "if (!isStored) return NOT_STORED;", "return NOT_STORED;"],
  ],
  "a new time zone restarts a schedule": [
    ["features/scheduler/schedule-change.ts", "return afterMove(stored, plan, before)", "return undefined"],
  ],
  "a new time of day restarts a schedule": [
    ["features/scheduler/schedule-change.ts", "return isRetimed ?", "return false ?"],
  ],
  "a bulk cancellation halts nothing": [["features/search/halt-matches.ts", "if (!isHalting(filter))", "if (true)"]],
  "a name's rate skips the jobs in lanes": [
    ["transition/logic/rate-limit/name-rate.ts", 'if (pass.lane === "" ||', "if (true ||"],
  ],
  "a group counts from its first start": [
    ["transition/store/limits/start-log.ts", "log.lastAt = Math.max(log.lastAt, at);", "log.lastAt = log.openedAt;"],
  ],
  "a prefetched job counts from its claim": [
    ["transition/logic/rate-limit/spare-capacity.ts", "if (charged > 0) rate.lateMs", "if (false) rate.lateMs"],
  ],
  "errors are stored unencrypted": [
    ["features/payload/stored-texts.ts", 'this.#writer === undefined || text === ""', "true"],
  ],
  "a SuppressedError has no parts": [["protocol/inner-errors.ts", "?? suppressedParts(thrown)", "?? []"]],
  "HTTP callers get any error's message": [["api/client-error.ts", "if (isRejection(error) ||", "if (true ||"]],

  // Full servers.
  "a write that waits in line is timed": [
    ["features/worker/workflow/outgoing-writer.ts", "calls.untimed(attempt, writing)", "writing"],
    ["features/steps/methods/outgoing-step.ts", "step?.excuseWhile(writing) ?? writing", "writing"],
  ],
  "a full server allows no overdraft, and refused work repeats at once": [
    ["features/memory/overdraft.ts", "if (memory?.isHeap === true ||", "if (true ||"],
    [SETTLEMENT, "rerunDelayMs(claimed.deferred)", "rerunDelayMs(0)"],
    ["features/worker/handler/postponed-names.ts", "refusals.count < REFUSALS_MAX", "true"],
  ],

  // Limiters.
  "a line ignores priorities": [[LINES, "2 * scoreOf(s, priority) +", "2 +"]],
  "a lane keeps its turn in a line": [[LINES, "s.scaled(turn, 1) + by", "s.scaled(turn, 1)"]],
  "a queue keeps its turn at a limiter": [["transition/limiter/poffer.ts", "own.turn += TURN_STEP;", ""]],
  "a job that has had a permit asks like a new one": [
    [
      "features/limiter/job-permits.ts",
      'hasOffer && standing.rank === "new" ? "offered" : standing.rank',
      'hasOffer && !this.#runOrder.hasHadPermit ? "offered" : "new"',
    ],
  ],
  "a lane's cap leaves out the jobs in a line": [
    [
      "transition/store/lanes/away-jobs.ts",
      '"ZADD", laneAwayKey(base, lane), 1, id',
      '"ZREM", laneAwayKey(base, lane), id',
    ],
  ],
  "a refused permit uses an attempt": [
    [SETTLEMENT, 'reason: "permit_refused", delayMs: control.ms, permit: control.permit', 'reason: "failed", error'],
  ],
  "a permit is released when its job stops": [
    ["features/limiter/permit.ts", "(settings.concurrency > 0 ? settings.leaseMs : 0)", "0"],
  ],
  "a call that hangs keeps its permit": [
    ["features/limiter/permit.ts", "(settings.concurrency > 0 ? settings.leaseMs : 0)", "3_600_000"],
  ],
  "a line is checked too rarely": [
    [
      "features/worker/limits/line-keeper.ts",
      "const { reserved: count, askAgainMs: ms } = offer;",
      "const [count, ms] = [offer.reserved, 10_000];",
    ],
    ["features/worker/limits/line-keeper.ts", "const CHECK_MS = 1000;", "const CHECK_MS = 10_000;"],
  ],
  "jobs wait for permits in every slot": [
    ["features/worker/limits/waiting-slots.ts", "if (isFull()) return false;", ""],
    [
      "features/limiter/wait-policy.ts",
      'rank === "new" && source.settings.hasMaxWait ? source.settings.waitMs : 0',
      "60_000",
    ],
  ],

  // Workflows.
  "a cancellation aborts the signal during a replay": [
    [
      "features/steps/replay/deliver-outcome.ts",
      "const { message } = entry;",
      "const { message } = entry; if (state.cancel.isPending) parts.handler.abortSignal(state.cancel.error);",
    ],
  ],
  "a cancellation kills a workflow without a run": [
    ["features/worker/handler/time-limits.ts", "attempt.workflow?.usesSteps === true) this", "false) this"],
  ],
  "a cancelled call does not wait for its child": [
    ["features/steps/execution/waiting-steps.ts", "(hasEnded && !isAnyLeft) || entry.stopBy === undefined", "true"],
  ],
  "a clean-up stops after its first step": [
    [
      "features/steps/replay/deliver-outcome.ts",
      "const { message } = entry;",
      "const { message } = entry; if (call.hasStarted && state.cancel.order !== undefined) throw state.cancel.error;",
    ],
  ],
  "a workflow that catches its cancellation completes": [
    [
      JOB_ENDING,
      '"value" in ending && (cancel.reason === undefined || hasReturned(ledger.journal))',
      '"value" in ending',
    ],
    [SETTLEMENT, "if (workflow?.cancelReason !== undefined && !workflow.hasReturned)", "if (false)"],
  ],
  "a bulk retry runs cancelled jobs": [
    [DECIDE_RETRY, 'if (status === "cancelled" || status === "clean_up_failed")', 'if (status === "clean_up_failed")'],
    ["transition/logic/revive/retry-finished.ts", 'mode.slice(0, 4) === "bulk" &&', "false &&"],
    ["transition/logic/revive/retry-finished.ts", 'return mode === "bulk" &&', "return false &&"],
  ],
  "a bulk retry skips nothing": [[DECIDE_RETRY, "return decideBulk(job);", 'return { action: "continue" };']],
  "a retry keeps the failure": [[RETRY_CHANGES, "(isFailure(entry) && order >= fatalFrom)", "false"]],
  "a retry renews the key of a failed step": [
    [RETRY_UPDATES, "if (isUndone(journal, name)) return undefined;", "return undefined;"],
  ],
  "a retry keeps the steps after its first": [
    [RETRY_UPDATES, "isStart(entry, name) || entry.after >= first", "isStart(entry, name)"],
  ],
  "a replay cannot pause": [
    ["features/steps/replay/catch-up.ts", "const PAUSE_MS_MAX = 5000;", "const PAUSE_MS_MAX = 1;"],
  ],
  "a closing worker holds back a branch of a race": [
    ["features/steps/execution/open-steps.ts", " && !this.#wouldLoseRace(call)", ""],
  ],
  "a late write is accepted": [["transition/logic/time-limit.ts", "s.now() < s.num(args[PREFIX.time])", "true"]],
  "a step's function runs twice, with two keys": [
    [
      "features/steps/execution/running-step.ts",
      "() => work(context));",
      "async () => (await work({ ...context, key: key + '!' }), work(context)));",
    ],
  ],
  "retryFlow runs a child that its parent has given up": [
    ["features/recovery/retry/flow-ancestors.ts", "givenUp.add(child);\n      if", ";\n      if"],
    [DECIDE_RETRY, 'marks.state === "dead" && isOver(journal)', "false"],
  ],
  "a retry does not warn of repeated work": [
    ["features/recovery/retry/operator-retry.ts", 'this.consequences.add("repeats_completed", owner)', ""],
  ],
  "a rerun undoes the steps that it has kept": [
    ["features/steps/journal/kept-steps.ts", "upTo === 0 ? NONE_KEPT", "true ? NONE_KEPT"],
  ],
  "a message's key is forgotten at once": [
    [SEND, '{ ifDead: "keep", keyTtl: "3d" };', '{ ifDead: "keep", keyTtl: "1s" };'],
  ],
  "a dead job discards a message": [[SEND, '= { ifDead: "keep",', '= { ifDead: "discard",']],
  "no completed workflow is kept": [
    ["features/worker/worker-options.ts", "workflowHistory = HISTORY_DEFAULT", "workflowHistory = false"],
  ],
  "a dropped step goes unnoticed": [
    ["features/steps/replay/dropped-step.ts", "if (dropped === undefined) return", "return"],
  ],
  "a filter ignores a missing value": [
    ["features/search/missing-values.ts", "if (name === undefined) return;", "return;"],
  ],
  "a retry goes on after a refund in a catch block": [[RETRY_LOSSES, "each.keepsReversed && !force", "false"]],
  "a retry discards messages": [
    [RETRY_LOSSES, "holdsMessages(each) && !isDecided", "false"],
    ["features/recovery/retry/operator-retry.ts", '=== "redeliver" && holdsMessages(effects)', '=== "never"'],
  ],
  "a bulk action takes a refund": [
    ["features/search/undo-guard.ts", "if (this.isForced) return jobs;", "return jobs;"],
  ],
  "a drain takes a refund": [
    ["transition/logic/remove/drain.ts", "return hasStarted(steps) || isOwed(opts);", "return hasStarted(steps);"],
  ],
  "a bulk action misses jobs by name": [
    [
      "features/search/implied-matches.ts",
      "return lacksLane || lacksTag ? undefined : true;",
      "return !lacksLane && !lacksTag;",
    ],
  ],
  "a removal takes a job that owes an undo": [["transition/job/remove.ts", "mode === KEEP_UNDOS &&", "false &&"]],
  // Refunds.
  "a child's attempts refund its order": [[JOB_ENDING, "if (held !== undefined) return held;", ""]],
  "a commit hides another charge": [[JOB_ENDING, "problems.unshift(...toCheck);", ""]],
  "a cancelled job starts its payout": [
    ["features/steps/state/step-fate.ts", "cancel.reason !== undefined && isCommit(call) &&", "false &&"],
  ],
  "a cancellation gives a payout up": [
    ["features/steps/state/step-call.ts", "return isCommit(call) && call.scope.isShielded &&", "return false &&"],
  ],
  "a job completes before its unawaited step": [
    ["features/steps/replay/left-over-steps.ts", "if (this.#open.size === 0 ||", "if (true ||"],
  ],
  // The dashboard's dialogs.
  "Cancel promises to undo a kept step": [[CANCEL_FORECAST, "new Set(keptSteps(journal))", "new Set()"]],
  "Cancel overlooks a shielded commit": [[CANCEL_FORECAST, "shielded === true || kind ===", "kind ==="]],
  "Cancel overlooks a lost reply": [[CANCEL_FORECAST, "return isUnprotectedCommit(entry);", "return false;"]],
  "a clean-up undoes kept steps unannounced": [
    ["features/steps/execution/undos.ts", "new Set(keptSteps(journal))", "new Set()"],
  ],
  "a rerun promises to repeat children": [
    ["features/recovery/retry/step-forecast.ts", 'kind === "children" ? "children" : "repeated"', '"repeated"'],
  ],
  "a message follows an answer to its race": [["features/steps/operator/decided-waits.ts", "racing.push(name)", ""]],
  "a message follows a timeout": [["features/steps/operator/decided-waits.ts", "dueAt <= now", "false"]],
  "End sleep ends every timer": [
    [
      "features/recovery/end-timer.ts",
      "[...moved, entryChange(",
      "[...[...journal.entries].flatMap(([n, e]) => hasTimer(e, now) ? [entryChange(n, { ...e, dueAt: now })] : []), entryChange(",
    ],
  ],
  // Erasing a tenant.
  "an erasure leaves the children": [["features/across/erasure-pass.ts", "await this.#visit(children.flat());", ""]],
  "an erasure leaves the names": [["features/across/removal-batch.ts", "await eraseNames(place, jobs);", ""]],
  "an erasure takes a refund job": [["features/across/erasure-pass.ts", "job.isOwed === true ||", ""]],
  "an erasure takes every scheduler": [
    ["features/across/tenant-search.ts", 'if (await this.#implied.test(storedJobOf(record, "template")))', ""],
  ],
} as const satisfies Record<string, readonly Edit[]>;

export type Fault = keyof typeof FAULTS;
