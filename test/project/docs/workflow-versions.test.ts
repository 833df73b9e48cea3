/**
 * Readers copy samples, so every handler with steps in the manual and the examples has a version: from a definition,
 * or from its first step.
 */

import { expect, it } from "vitest";
import { lineAt, readText, trackedFiles } from "../tidy/repository.ts";

const TEACHING = /^(?:README\.md|docs\/(?:start|concepts|guide|recipes|operate)\/.+\.md|examples\/.+\.m?[jt]s)$/;

/** From a handler's destructured context, its second parameter, to the first call of a step in that block of code. */
const FIRST_STEP =
  /(?:\((?:\w+|\{[^}]*\})(?::[^,\n]+)?,|const) \{(?: \w+,)* step(?:, \w+)* \}(?=\)|:| =)(?:(?!```)[\s\S])*?\bstep\.(\w+)[(<]/g;

const files = trackedFiles().filter((path) => TEACHING.test(path));

/** Whether a page, or an example with the other files of its folder, defines a queue. */
function hasDefinition(path: string): boolean {
  const folder = /^examples\/[^/]+\//.exec(path)?.[0];
  const sources = folder === undefined ? [path] : files.filter((file) => file.startsWith(folder));
  return sources.some((source) => readText(source).includes("defineQueue("));
}

/** Whether the block of code around a position starts a worker on a queue's name. */
function isByName(text: string, at: number): boolean {
  const block = text.slice(text.lastIndexOf("```", at) + 1).split("```")[0]!;
  return /new Worker\b[^(\n]*\(\s*"/.test(block);
}

it("every handler with steps has a definition, or starts with step.version", () => {
  const handlers = files.flatMap((path) => {
    const text = readText(path);
    return [...text.matchAll(FIRST_STEP)].map((match) => ({
      place: `${path}:${lineAt(text, match.index)}`,
      isVersioned: match[1] === "version" || (hasDefinition(path) && !isByName(text, match.index)),
    }));
  });
  expect(handlers.length).toBeGreaterThan(15);
  expect(handlers.filter(({ isVersioned }) => !isVersioned)).toEqual([]);
});

it("every page or example that awaits a step also shows a definition or a version", () => {
  const withSteps = files.filter((path) => /await (?:\w+\.)?step\.\w+[(<]/.test(readText(path)));
  expect(withSteps.filter((path) => !hasDefinition(path) && !readText(path).includes("step.version("))).toEqual([]);
});
