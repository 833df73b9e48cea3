/** Messages arrive once and in order, and none is lost silently. */

import type { Facts, Got, Sent, Step } from "../facts.ts";
import { nameOf, type Rule } from "./rule.ts";

export const messagesArriveOnce: Rule = function* (facts) {
  for (const { call, takers } of facts.messages) {
    const steps = new Set(takers.map(({ step }) => step));
    if (steps.size > 1) yield `message ${call} reached ${[...steps].map(nameOf).join(" and ")}`;
  }
};

/** A retry can discard a wait together with its message, so this judges only the first round. */
export const messagesArriveInOrder: Rule = function* (facts) {
  if (facts.before !== undefined) return;
  for (const later of facts.messages) {
    const [taker] = later.takers;
    if (taker === undefined || later.message.data !== undefined) continue;
    // Only `send` keeps the order of calls that overlap.
    const isEarlier = ({ n, reply, message }: Sent) =>
      reply!.n < later.n || (n < later.n && !reply!.isRepeated && !message.isByTag && !later.message.isByTag);
    const passed = unclaimedBy(facts, taker.step, taker.got).find(isEarlier);
    if (passed !== undefined) yield `${nameOf(taker.step)} got message ${later.call} before message ${passed.call}`;
  }
};

export const unreadMessagesAreReported: Rule = function* (facts) {
  const { root, isSteady, before } = facts;
  if (
    !isSteady ||
    before !== undefined ||
    root.sighting.state !== "completed" ||
    !root.steps.some(({ asks }) => asks.length > 0)
  )
    return;
  const endedAt = root.runs.at(-1)!.end!.n;
  const unread = facts.messages.find(
    (sent) => isStored(sent) && sent.reply!.n < endedAt && sent.takers.length === 0 && !mayBeHidden(facts, sent),
  );
  if (unread !== undefined && !facts.all("warning").some(({ text }) => /message/i.test(text))) {
    yield `the workflow ended without message ${unread.call}, and no worker warned`;
  }
};

/** A dead job keeps a message unless it was cancelled, and no wait that its retry starts times out without it. */
export const deadJobsKeepMessages: Rule = function* (facts) {
  const { before, round, root, program } = facts;
  const sent = facts.messages.find(({ n, message }) => n > round.n && message.ifDead === "keep");
  if (before === undefined || sent === undefined || program.hasReplica) return;
  const expected = before.root.sighting.isCancelled || before.hasCancelMark() ? "finished" : "kept";
  if (sent.reply!.reply !== expected)
    yield `message ${sent.call} was ${String(sent.reply!.reply)} instead of ${expected}`;
  for (const step of root.steps) {
    const [got] = step.gots;
    const hasTimedOut = got !== undefined && "value" in got.outcome && got.outcome.value === null;
    if (hasTimedOut && step.asks[0]!.n > sent.n && unclaimedBy(facts, step, got).includes(sent))
      yield `${nameOf(step)} timed out although message ${sent.call} was kept`;
  }
};

/** The messages that the wait accepts, and that no other wait can have taken before the decision. */
export function unclaimedBy(facts: Facts, step: Step, decision: Got): Sent[] {
  if (step.job !== facts.root || step.node.kind !== "wait") return [];
  const names = step.node.for;
  return facts.messages.filter((sent) => {
    if (!isStored(sent) || !names.includes(sent.message.name)) return false;
    const [taker] = sent.takers;
    return taker === undefined ? !mayBeHidden(facts, sent, step) : taker.step.asks[0]!.n > decision.n;
  });
}

/** An unreadable message may be skipped. */
function isStored({ reply, message }: Sent): boolean {
  return ["sent", "kept", "duplicate"].includes(String(reply?.reply)) && message.data !== "unreadable";
}

/** Whether a wait that the handler left behind can have taken it without the handler's knowledge. */
function mayBeHidden({ root }: Facts, { message }: Sent, except?: Step): boolean {
  return root.allSteps.some((step) => {
    const { node, gots, place } = step;
    return (
      step !== except &&
      node.kind === "wait" &&
      node.for.includes(message.name) &&
      gots.length === 0 &&
      place.isParallel === true
    );
  });
}
