/** Generated workflows keep the rules on the embedded engine. */

import { expect, it } from "vitest";
import { memoryTarget } from "../guarantees/target.ts";
import { currentBuild } from "../upgrade/release.ts";
import { checkAll, type Result } from "./checker.ts";
import { randomPrograms } from "./current-build.ts";

/** Without these, the rules would pass by having nothing to judge. */
const SITUATIONS = [
  "completed",
  "dead",
  "undo",
  "clean-up done",
  "error cancelled",
  "error step_failed",
  "won a race",
  "retry",
  "crash",
];

it("random workflows keep the rules", { timeout: 7_200_000 }, async () => {
  const target = memoryTarget(currentBuild());
  const programs = randomPrograms(target, 200);
  const seen = new Set<string>();
  await checkAll(programs, target, (result) => {
    for (const situation of situationsIn(result)) seen.add(situation);
  });
  if (programs.length >= 200) expect([...seen]).toEqual(expect.arrayContaining(SITUATIONS));
});

function situationsIn({ history }: Result): string[] {
  return history.events.flatMap((event) => {
    if (event.type === "rest") return event.jobs.flatMap(({ state, cleanUp }) => [state, `clean-up ${cleanUp}`]);
    if (event.type === "begin") return event.undoes ? ["undo"] : [];
    if (event.type === "call") return [event.method];
    if (event.type === "exit") return [event.how];
    if (event.type !== "got") return [];
    return "error" in event.outcome
      ? [`error ${event.outcome.error}`]
      : event.step.startsWith("race")
        ? ["won a race"]
        : [];
  });
}
