/** A caller gets the workflow's first reply to its own message, or learns that none can come. */

import type { Facts, Seen } from "../facts.ts";
import { inline } from "../program-text.ts";
import type { Rule } from "./rule.ts";

const ENDED = ["completed", "dead", "absent"];

export const repliesBelongToTheirAsk: Rule = function* (facts) {
  for (const { call, outcome } of facts.inRound("answer")) {
    if (!("value" in outcome)) continue;
    if (!facts.all("replying").some((given) => given.call === call && given.value === outcome.value))
      yield `ask ${call} got ${inline(outcome.value)}, which the workflow did not reply to it`;
  }
};

export const repliesDoNotChange: Rule = function* (facts) {
  const answers = facts.inRound("answer");
  for (const { call, outcome, n } of answers) {
    const first = answers.find((other) => other.call === call && "value" in other.outcome);
    if (first !== undefined && first.n < n && inline(outcome) !== inline(first.outcome))
      yield `ask ${call} got ${inline(first.outcome)}, and then ${inline(outcome)}`;
  }
};

export const repliesAreNotLost: Rule = function* (facts) {
  for (const answer of facts.inRound("answer")) {
    const isFinal = errorOf(answer) === "no_reply" || (answer.isLast && errorOf(answer) !== undefined);
    if (isFinal && facts.inRound("replied").some(({ call }) => call === answer.call))
      yield `the workflow replied to ask ${answer.call}, but its caller got ${errorOf(answer)}`;
  }
};

export const onlyEndedJobsGiveNoReply: Rule = function* (facts) {
  for (const answer of facts.inRound("answer")) {
    const error = errorOf(answer);
    const isRight = error === "no_reply" ? ENDED.includes(answer.state) : error === "result_timeout" && !answer.isLast;
    if (error !== undefined && !isRight) yield `ask ${answer.call} got ${error} while the workflow was ${answer.state}`;
  }
};

export const deadJobsKeepNoAsk: Rule = function* (facts) {
  const [retry] = facts.callsOn(facts.root, "retry");
  for (const { call, n, reply, takers } of asksOf(facts)) {
    const isWhileDead = retry !== undefined && facts.round.n < n && n < retry.n;
    if (isWhileDead && reply!.reply !== "finished") yield `a dead job accepted ask ${call}`;
    if (reply!.reply === "finished" && takers.length > 0) yield `ask ${call} was refused, but a wait took it`;
  }
};

function asksOf({ messages }: Facts): Facts["messages"] {
  return messages.filter(({ message }) => message.askMs !== undefined);
}

function errorOf({ outcome }: Seen<"answer">): string | undefined {
  return "error" in outcome ? outcome.error : undefined;
}
