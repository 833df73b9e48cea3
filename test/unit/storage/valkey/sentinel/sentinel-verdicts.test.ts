/** When the answers so far end a lookup or move the sockets. Answers are written as a host and an epoch. */

import { expect, it } from "vitest";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { SentinelAnswers, SWITCH_TRUST_MS } from "../../../../../src/storage/valkey/sentinel/sentinel-answers.ts";

const at = (host: string) => ({ host, port: 1 });
const answerOf = (text: string) => ({ primary: at(text.slice(0, -1)), epoch: Number(text.at(-1)) });

/** A sentinel written as `-` has never answered. */
function setup(named: string) {
  const { clock } = createTestPorts();
  const sentinels = named.split(" ").map((_, index) => at(`s${index}`));
  const answers = new SentinelAnswers(sentinels, clock);
  const answer = (index: number, text: string) => answers.expectAnswer(sentinels[index])(answerOf(text));
  for (const [index, text] of named.split(" ").entries()) if (text !== "-") answer(index, text);
  const switches: string[] = [];
  answers.onSwitch = ({ host }) => void switches.push(host);
  return {
    clock,
    sentinels,
    answers,
    answer,
    switches,
    only: (...list: number[]) => new Set(list.map((index) => sentinels[index])),
  };
}

it.each([
  ["a majority agrees", "a1 a1 a1", [0, 1], [2], true],
  ["one voter is ahead of another", "old0 a1 -", [0, 1], [2], true],
  ["the awaited sentinel was ahead of the majority", "old0 old0 a1", [0, 1], [2], false],
  ["the awaited sentinel has answered before, and may report a switch", "a1 a1", [0], [1], false],
  ["the awaited sentinels cannot outvote two of five", "a1 a1 - - -", [0, 1], [2], true],
  ["nobody has answered", "- -", [], [1], false],
])("decides whether to stop waiting if %s", (_, named, voters, awaited, isDecided) => {
  const { answers, only } = setup(named);
  expect(answers.isDecided(only(...voters), only(...awaited))).toBe(isDecided);
});

it.each([
  ["a fresh answer to silent ones of the same epoch", "b1 a1 a1", [0], "b"],
  ["silent sentinels with a higher epoch to a minority", "old0 a1 a1", [0], "a"],
  ["nothing to old answers alone", "a1 a1 a1", [], undefined],
])("prefers %s", (_, named, voters, host) => {
  const { answers, only } = setup(named);
  expect(answers.conclude(only(...voters))?.host).toBe(host);
});

it.each([
  ["has a higher epoch", "a1 a1 a1", "b2", ["b"]],
  ["completes a majority", "a1 b1 a1", "b1", ["b"]],
  ["makes a tie", "- a1 -", "b1", []],
  ["is unchanged", "a1 a1 a1", "a1", []],
])("moves the sockets or not for an answer that %s", (_, named, text, expected) => {
  const { answer, switches } = setup(named);
  answer(0, text);
  expect(switches).toEqual(expected);
});

it.each([
  ["replaces the believed primary", "a1 a1 a1", "a", ["b"]],
  ["comes before any answer", "- - -", "a", ["b"]],
  ["replaces a former primary", "- - a2", "old", ["a"]],
])("follows an announcement or not that %s", (_, named, former, expected) => {
  const { answers, sentinels, switches } = setup(named);
  answers.announce(sentinels[0], at(former), at("b"));
  expect(switches).toEqual(expected);
});

it("does not let lagging sentinels, or an answer that it overtook, undo an announcement", async () => {
  const { clock, answers, sentinels, answer, switches, only } = setup("a1 - a1");
  const noteOvertaken = answers.expectAnswer(sentinels[0]);
  answers.announce(sentinels[0], at("a"), at("b"));
  answer(1, "a1");
  noteOvertaken(answerOf("a1"));
  await clock.advance(SWITCH_TRUST_MS);
  expect({ switches, primary: answers.conclude(only(0)) }).toEqual({ switches: ["b"], primary: at("b") });
});
