/** Replay is silent, and a suspended run gets to release what it holds. */

import { hadSteps } from "../facts.ts";
import { nameOf, type Rule } from "./rule.ts";

export const replayIsSilent: Rule = function* (facts) {
  if (!facts.isSteady || facts.before !== undefined) return;
  for (const step of facts.steps) {
    const { job, node, generation, notes } = step;
    if (notes.length === 0 || job.sighting.state === "absent" || facts.isForced(job)) continue;
    if (!hadSteps(job, notes[1]) && notes.length > 1) continue;
    const line = `${node.name} ${generation}`;
    // Until the first step has read the journal, `isReplaying` is a guess.
    const isKnown = notes.every(({ run, n }) => run.gots.some((got) => got.n < n && got.step.startsWith("run")));
    const counts = {
      "log lines": job.sighting.logs!.filter((each) => each === line).length,
      ...(isKnown && { "live passes": notes.filter(({ isReplaying }) => !isReplaying).length }),
    };
    const progress = facts.all("progress").filter((event) => event.job === job.id && event.line === line).length;
    // The code after the last stored step is no replay, so each attempt of the job may repeat it.
    const most = Math.max(1, job.runs.filter(({ end }) => end !== undefined).length);
    const [{ n, run }] = notes as [(typeof notes)[number]];
    // A line that other code did not have may lie before stored steps, where every run is a replay.
    const isNew =
      job.runs.every((other) => other.n > run.n || other.version === run.version) &&
      !step.place.isParallel &&
      step.place.races.length === 0 &&
      n < (run.end ?? run.suspend ?? run).n;
    for (const [what, count] of Object.entries(counts)) {
      if (count > most || (count === 0 && isNew)) yield `${nameOf(step)} has ${count} ${what}`;
    }
    if (progress > most) yield `${nameOf(step)} reported its progress ${progress} times`;
  }
};

export const suspensionsAreAnnounced: Rule = function* (facts) {
  if (!facts.isSteady) return;
  for (const job of facts.jobs.values()) {
    if (facts.isForced(job) || !["dead", "completed"].includes(job.sighting.state)) continue;
    const open = facts.recent(job.runs).find(({ end, suspend }) => end === undefined && suspend === undefined);
    if (open !== undefined) yield `run ${open.run} of ${nameOf(job)} neither ended nor called onSuspend`;
  }
};
