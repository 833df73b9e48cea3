/** Finds what has changed since a commit, including uncommitted changes and new files. */

import { execFileSync } from "node:child_process";
import type { Mutant } from "./sample.ts";

/** The first and the last line of a change, counted from 1. */
export type LineRange = readonly [first: number, last: number];

/** Each changed file's ranges, by its path from the root. */
export type Changes = ReadonlyMap<string, readonly LineRange[]>;

/** A change to any line of a condition can change its value. */
const CONDITIONS = ["ConditionalExpression", "LogicalOperator", "EqualityOperator"];

/** Returns the added and changed lines in `src/` and `test/`. A file that has only moved has none. */
export function changesSince(root: string, commit: string): Changes {
  const git = (...args: string[]) =>
    execFileSync("git", ["-c", "core.quotePath=false", ...args, "--", "src", "test"], {
      cwd: root,
      encoding: "utf8",
      maxBuffer: 1 << 28,
    });
  // These flags override the settings with which a user may have changed the format.
  const format = ["--no-color", "--no-ext-diff", "--no-prefix", "--unified=0", "--inter-hunk-context=0"];
  const changes = changesIn(git("diff", ...format, "--find-renames", "--end-of-options", commit));
  const untracked = git("ls-files", "-z", "--others", "--exclude-standard").split("\0").slice(0, -1);
  for (const path of untracked) changes.set(path, [[1, Number.MAX_SAFE_INTEGER]]);
  return changes;
}

/** Whether a mutant starts on a changed line, or is a condition that includes one. Its own lines count from 0. */
export function isChanged({ fileName, mutatorName, location: { start, end } }: Mutant, changes: Changes): boolean {
  const reach = CONDITIONS.includes(mutatorName) ? end : start;
  return (changes.get(fileName) ?? []).some(([first, last]) => start.line + 1 <= last && reach.line + 1 >= first);
}

function changesIn(diff: string): Map<string, LineRange[]> {
  const changes = new Map<string, LineRange[]>();
  for (const section of diff.split(/^diff --git /m)) {
    const path = /^\+\+\+ ([^\t\n]+)/m.exec(section)?.[1];
    if (path === undefined) continue;
    for (const [, first, count = "1"] of section.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm))
      if (count !== "0") changes.getOrInsert(path, []).push([Number(first), Number(first) + Number(count) - 1]);
  }
  return changes;
}
