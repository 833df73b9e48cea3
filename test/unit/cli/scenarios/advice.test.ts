/**
 * Every text of `explain`, `status` and the CLI that suggests a command or claims an effect has a scenario. That pastes
 * the command into bash as it was printed, and compares the claim with a ledger of what the handlers did.
 *
 * @module-tag slow
 */

import { expect, it } from "vitest";
import { BLOCKED } from "./blocked-scenarios.ts";
import { DEAD } from "./dead-scenarios.ts";
import { commandsIn, openDesk } from "./desk.ts";
import { HISTORY } from "./history-scenarios.ts";
import { LOSSES } from "./loss-scenarios.ts";
import { findSentences, HOLE } from "./sentences.ts";
import { TOOLS } from "./tool-scenarios.ts";
import { WAITS } from "./wait-scenarios.ts";

const SCENARIOS = [...DEAD, ...BLOCKED, ...LOSSES, ...WAITS, ...TOOLS, ...HISTORY];
let found: string[] | undefined;
const sentences = () => (found ??= findSentences());

/** A part must identify one text, so that it cannot cover a new one by accident. */
function sentenceWith(part: string): string {
  const matches = sentences().includes(part) ? [part] : sentences().filter((text) => text.includes(part));
  expect.soft(matches, part).toHaveLength(1);
  return matches[0] ?? part;
}

const patternOf = (text: string) => text.split(HOLE).map(RegExp.escape).join(".*");

it("every suggested command and claimed effect has a scenario", () => {
  const covered = new Set(SCENARIOS.flatMap(({ covers }) => covers.map(sentenceWith)));
  expect(sentences().filter((text) => !covered.has(text))).toEqual([]);
});

it.each(SCENARIOS.map((each) => [each.name, each] as const))("%s", async (_, { covers, run }) => {
  const desk = openDesk();
  await run(desk);
  for (const sentence of covers.map(sentenceWith)) {
    expect(desk.printed.join("\n")).toMatch(new RegExp(patternOf(sentence)));
    for (const command of commandsIn(sentence))
      expect(desk.followed.join("\n")).toMatch(new RegExp(`^${patternOf(command)}$`, "m"));
  }
});
