/** A process that stalls does not harm its own jobs, and does not move a schedule. */

import { type Facts, nameOf } from "../facts.ts";
import { CALLER, isCutShort } from "../freezes.ts";
import { timeoutOf } from "./deadlines.ts";

export function* freezesCauseNoTimeout(facts: Facts): Iterable<string> {
  for (const run of facts.runs) {
    if (run.abort?.code !== "job_timeout") continue;
    const span = { process: run.worker, from: run.start.at, to: run.abort.at };
    if (isCutShort(facts.eventsOf("freeze"), span, timeoutOf(facts, run))) yield `a freeze timed out ${nameOf(run)}`;
  }
}

export function* freezesHideNoResult(facts: Facts): Iterable<string> {
  for (const { step, error, begin, end } of facts.callsTo("addAndWait")) {
    if (step.do !== "addAndWait" || step.waitMs === undefined || error?.code !== "result_timeout") continue;
    const completed = facts.eventsOf("completed").find(({ id }) => id === error.details["id"]);
    if (completed === undefined) continue;
    const wasInTime = completed.at < begin.at + step.waitMs - facts.slackMs;
    const span = { process: CALLER, from: begin.at, to: end.at };
    if (wasInTime || (completed.at > end.at && isCutShort(facts.eventsOf("freeze"), span, step.waitMs)))
      yield `a freeze timed out addAndWait of ${step.jobs[0]!.label}`;
  }
}

export function* loneWorkersKeepTheirJobs(facts: Facts): Iterable<string> {
  if (!facts.program.freezing?.isAlone) return;
  for (const loss of facts.eventsOf("lease-lost")) {
    // Removing a running job, or its flow, takes it from its worker.
    const removals = facts.callsTo("remove removeFlow", undefined, loss);
    const mayBeRemoved = removals.some(
      ({ id, method, args }) => id === loss.id || method === "removeFlow" || args.length > 1,
    );
    if (!mayBeRemoved) yield `${loss.worker} lost its lease of ${loss.id}`;
  }
  for (const run of facts.runs) if (run.stalled > 0) yield `${nameOf(run)} was counted as crashed`;
  for (const { id, reason } of facts.eventsOf("dead")) if (reason === "crashed") yield `${id} died as crashed`;
}

export function* loneWorkersRepeatNothing(facts: Facts): Iterable<string> {
  if (!facts.program.freezing?.isAlone) return;
  for (const run of facts.runs) {
    const next = facts.runsOf(run.id).find(({ start }) => start.order > run.start.order);
    if (next === undefined || facts.mayHaveRetried(run.id, run.start, next.start)) continue;
    if (run.outcome === "trouble" || (run.outcome === "returned" && run.abort === undefined))
      yield `${nameOf(run)} ran again although its handler had not failed`;
  }
}

export function* schedulesKeepRealTime(facts: Facts): Iterable<string> {
  if (facts.program.freezing === undefined || facts.callsTo("runJobScheduler").length > 0) return;
  for (const { step } of facts.callsTo("schedule")) {
    if (step.do !== "schedule") continue;
    const prefix = `${step.template.label} at `;
    const dueAts = facts.runs.flatMap(({ work }) => (work.startsWith(prefix) ? Number(work.slice(prefix.length)) : []));
    const offsets = new Set(dueAts.map((at) => at % Number(step.repeat["every"])));
    if (offsets.size > (step.repeat["immediately"] ? 2 : 1)) yield `the runs of ${step.template.label} have drifted`;
  }
}
