/** `step.add` and `step.send` act once. An operator's retry can give a step a new key in each round. */

import type { Rule } from "./rule.ts";

export const emissionsArriveOnce: Rule = function* (facts) {
  const sources = facts.inRound("arrived").map(({ source }) => source);
  for (const [at, source] of sources.entries()) if (sources.indexOf(source) < at) yield `${source} acted twice`;
};

export const emissionsAreNotLost: Rule = function* (facts) {
  const arrivals = facts.all("arrived");
  for (const { source, result } of facts.inRound("emitted")) {
    if (!arrivals.some((arrival) => arrival.source === source && arrival.result === result))
      yield `${source} returned ${result}, but that never arrived`;
  }
};
