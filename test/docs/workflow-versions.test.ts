/** Readers copy samples, so every handler with steps in the manual and the examples declares a version first. */

import { expect, it } from "vitest";
import { lineAt, readText, trackedFiles } from "../tidy/repository.ts";

const TEACHING = /^(?:README\.md|docs\/(?:start|concepts|guide|recipes|operate)\/.+\.md|examples\/.+\.m?[jt]s)$/;

/** From a handler's destructured context, its second parameter, to the first call of a step in that block of code. */
const FIRST_STEP =
  /(?:\((?:\w+|\{[^}]*\})(?::[^,\n]+)?,|const) \{(?: \w+,)* step(?:, \w+)* \}(?=\)|:| =)(?:(?!```)[\s\S])*?\bstep\.(\w+)[(<]/g;

const files = trackedFiles().filter((path) => TEACHING.test(path));

it("the first step of every handler is step.version", () => {
  const handlers = files.flatMap((path) => {
    const text = readText(path);
    return [...text.matchAll(FIRST_STEP)].map((match) => `${path}:${lineAt(text, match.index)}: step.${match[1]}`);
  });
  expect(handlers.length).toBeGreaterThan(15);
  expect(handlers.filter((handler) => !handler.endsWith("step.version"))).toEqual([]);
});

it("every page or example that awaits a step also shows a version", () => {
  const withSteps = files.filter((path) => /await (?:\w+\.)?step\.\w+[(<]/.test(readText(path)));
  expect(withSteps.filter((path) => !readText(path).includes("step.version("))).toEqual([]);
});
