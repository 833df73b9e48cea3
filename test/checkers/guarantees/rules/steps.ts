/** The promises of docs/guide/steps.md: a stored step never runs again or changes, and a message arrives once. */

import { type Facts, type Moment, nameOf, type Run } from "../facts.ts";
import { isUndone } from "../folder/folder-facts.ts";
import type { StepMessage } from "../history.ts";
import { mayBeResent } from "./exclusivity.ts";

/** The step events of each run that was not cut off before them, in pairs of an earlier and a later one of a job. */
function* pairsOf(facts: Facts) {
  const events = [...facts.eventsOf("step ran"), ...facts.eventsOf("step value")].flatMap((event) => {
    const run = facts.runs.find((each) => each.run === event.run);
    return run === undefined ? [] : [{ event, run }];
  });
  for (const earlier of events) {
    for (const later of events) {
      const isLater = later.run.id === earlier.run.id && later.event.order > earlier.event.order;
      // A worker that has lost its lease may still act on the journal that it read.
      const isCurrent = later.run.token >= earlier.run.token;
      if (isLater && isCurrent && !mayBeDiscarded(facts, earlier.run, later.event)) {
        yield { earlier: earlier.event, later: later.event, job: nameOf(later.run) };
      }
    }
  }
}

/** A plain retry keeps every result, unless an undo has run. */
function mayBeDiscarded(facts: Facts, run: Run, until: Moment): boolean {
  const isRewound = facts.callsTo("retry", run.start, until).some(({ id, args }) => id === run.id && args.length > 1);
  if (isUndone(facts, run, until) && facts.mayHaveRetried(run.id, run.start, until)) return true;
  return isRewound || facts.history.isDisrupted === true || mayBeResent(facts, run);
}

export function* storedStepsAreFinal(facts: Facts): Iterable<string> {
  for (const { earlier, later, job } of pairsOf(facts)) {
    if (earlier.type !== "step value" || earlier.step !== later.step) continue;
    if (later.type === "step ran") yield `step ${later.step} of ${job} ran after it was stored`;
    else if (later.value !== earlier.value) yield `step ${later.step} of ${job} changed its value on replay`;
  }
}

export function* stepKeysAreConstant(facts: Facts): Iterable<string> {
  for (const { earlier, later, job } of pairsOf(facts)) {
    const isRerun = earlier.type === "step ran" && later.type === "step ran" && earlier.step === later.step;
    if (isRerun && earlier.key !== later.key) yield `step ${later.step} of ${job} had two keys`;
  }
}

export function* messagesArriveOnce(facts: Facts): Iterable<string> {
  for (const { earlier, later, job } of pairsOf(facts)) {
    if (earlier.type !== "step value" || later.type !== "step value" || earlier.step === later.step) continue;
    // Its value names its run, like that of the step `work`.
    if (earlier.step === "large" || later.step === "large") continue;
    if (later.value === earlier.value && later.value !== "null") yield `${job} received ${later.value} twice`;
  }
}

/** A message whose send may add its job reaches a wait, unless such a job dies, is removed or skips its steps. */
export function* addingSendsLoseNothing(facts: Facts): Iterable<string> {
  const mayLose =
    facts.history.isDisrupted === true ||
    // A job whose data was lost before its first run has no label, so it may be the one.
    facts.final.some(({ damage, label }) => damage === "data" && label === undefined) ||
    /"isBatch":true|"removeOnFail"/.test(JSON.stringify(facts.program)) ||
    facts.callsTo("remove removeFlow cancel cancelJobs removeJobs drain clean updateData").length > 0;
  const received = facts.eventsOf("step value").map(({ value }) => value);
  for (const { step, result = [] } of mayLose ? [] : facts.callsTo("send")) {
    const job = step.do === "send" ? step.jobs[0] : undefined;
    if (job === undefined || job.misstep?.does === "hang") continue;
    if (facts.final.some(({ label, state }) => label === job.label && state !== "completed")) continue;
    for (const key of result as string[])
      if (!received.some((value) => value.includes(`"${key}"`))) yield `the message ${key} was lost`;
  }
}

/** Within its `keyTtl`, a key is accepted once, unless a retry may have discarded its wait. */
export function* keysOutlastJobs(facts: Facts): Iterable<string> {
  if (facts.history.isDisrupted === true || facts.callsTo("retry").some(({ args }) => args.length > 1)) return;
  for (const { step, result = [] } of facts.callsTo("send")) {
    const keys = step.do === "send" ? (result as string[]) : [];
    for (const key of keys.filter((each, at) => keys.indexOf(each) < at)) yield `the message ${key} was accepted twice`;
  }
}

/** Each call of a function or an undo has one message with its outcome, and nothing else has one. */
export function* callsArePublishedOnce(facts: Facts): Iterable<string> {
  const textOf = (end: Omit<StepMessage, "queue" | "workMs" | "waitMs">) =>
    `${end.isUndo ? "undo" : "step"} ${end.step} of ${end.name} ${end.id} ${end.outcome} in ${end.worker}`;
  const unmatched = facts
    .eventsOf("step published")
    .flatMap((message) => (message.outcome === "cancelled" ? [] : textOf(message)));
  for (const end of facts.eventsOf("step ended")) {
    const run = facts.runs.find((each) => each.run === end.run)!;
    const text = textOf({ ...run, ...end });
    // A sandbox can be killed between the end of a function and its report.
    const mayBeKilled = facts.worker(run.worker)?.options?.["sandbox"] !== undefined && (run.isCutOff || run.abort);
    if (unmatched.includes(text)) unmatched.splice(unmatched.indexOf(text), 1);
    else if (!mayBeKilled) yield `${text}, which was not published`;
  }
  for (const text of unmatched) yield `no call matches the message that ${text}`;
}
