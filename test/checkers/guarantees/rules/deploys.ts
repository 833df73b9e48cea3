/** What a deploy promises: its signal is not a crash, and the queue ends with the limits that its workers declare. */

import { type Facts, nameOf } from "../facts.ts";
import type { Options, Step } from "../program.ts";

/**
 * Guarantee 4: from the signal until its process ends, a worker starts nothing, and aborts no handler because of it.
 */
export function* signalsDisturbNoHandler(facts: Facts): Iterable<string> {
  for (const { worker, order: from } of facts.eventsOf("signal")) {
    const exit = facts.eventsOf("exit").find((event) => event.worker === worker);
    const isMeanwhile = ({ order }: { order: number }) => order > from && order < (exit?.order ?? from);
    const runs = facts.runs.filter((run) => run.worker === worker);
    for (const run of runs) {
      const isOwn = (event: { run: string; order: number }) => event.run === run.run && isMeanwhile(event);
      // A sandbox reports a start late, and a lease can be lost for other reasons.
      if (facts.history.isVirtual && isMeanwhile(run.start)) yield `${nameOf(run)} started after the signal`;
      const codes = [...facts.eventsOf("abort"), ...facts.eventsOf("end")].filter(isOwn).map(({ code }) => code);
      if (codes.includes("closing")) yield `${nameOf(run)} was aborted by the signal`;
      if (codes.includes("lease_lost") && hasOnlySignals(facts) && !wasRemoved(facts))
        yield `${nameOf(run)} noticed that its job was put back`;
    }
  }
}

/** Guarantee 4: where nothing else goes wrong, no job is counted as crashed. */
export function* signalsAreNoCrashes(facts: Facts): Iterable<string> {
  if (facts.eventsOf("signal").length === 0 || !hasOnlySignals(facts)) return;
  for (const run of facts.runs) if (run.stalled > 0) yield `${nameOf(run)} was counted as crashed after a signal`;
}

/** A rate that was set by hand stays, and any other is the one that all workers declare. */
export function* limitsFollowTheDeploy(facts: Facts): Iterable<string> {
  const maxOf = (rate: unknown) => (rate as Options | null | undefined)?.["max"];
  const steps = [...facts.program.setup, ...facts.program.steps];
  const everDeclared = [facts.program.declaredLimits, ...steps.map((step) => step.do === "work" && step.limits)];
  // A worker that dies between its two writes leaves a limit that counts as set by hand.
  const mayBeUnrecorded = facts.eventsOf("crash").length > 0;
  for (const { queue, stored, declared } of facts.eventsOf("rates")) {
    const changes = facts.callsTo("setLimits").filter((call) => call.queue === queue && "rate" in Object(call.args[0]));
    const last = changes.at(-1);
    const byHand = maxOf((last?.args[0] as Options | undefined)?.["rate"]);
    if (last === undefined) {
      if (new Set(declared).size === 1 && stored !== declared[0] && !mayBeUnrecorded)
        yield `all workers of ${queue} declare a rate of ${declared[0]}, but it is ${stored}`;
    } else if (last.error === undefined && stored !== byHand && byHand !== undefined) {
      if (!everDeclared.some((limits) => limits && maxOf(limits["rate"]) === byHand))
        yield `the rate of ${queue} was set to ${Number(byHand)} by hand, but it is ${stored}`;
    }
  }
}

function hasOnlySignals({ program, history, hasLostReplies }: Facts): boolean {
  const isOtherFault = (step: Step) => step.do === "freeze" || (step.do === "crash" && step.finishMs === undefined);
  return history.isVirtual && !hasLostReplies && program.freezing === undefined && !program.steps.some(isOtherFault);
}

/** Whether an operator may have taken a job from its handler. */
function wasRemoved(facts: Facts): boolean {
  return facts.calls.some(({ method }) => /^(?:remove|cancel|obliterate)/.test(method));
}
