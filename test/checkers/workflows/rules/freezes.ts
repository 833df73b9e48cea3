/** A process that stalls does not harm its own workflows. The ledger then allows no repeated or undone effect. */

import { isCutShort } from "../../guarantees/freezes.ts";
import type { Rule } from "./rule.ts";

export const freezesCauseNoTimeout: Rule = function* (facts) {
  for (const { of, process, afterMs, timeoutMs, at } of facts.inRound("timeout")) {
    if (isCutShort(facts.all("freeze"), { process, from: at - afterMs, to: at }, timeoutMs))
      yield `a freeze timed out ${of}`;
  }
};

export const loneWorkersKeepTheirJobs: Rule = function* (facts) {
  if (!facts.program.freezing?.isAlone) return;
  for (const { job, stalled } of facts.inRound("run")) if (stalled > 0) yield `${job} was counted as crashed`;
  // `force` takes a job from its worker.
  if (facts.isForced(facts.root)) return;
  for (const { worker, job } of facts.inRound("lease lost")) yield `${worker} lost its lease of ${job}`;
};
