/** Each mutable field of `Attempt` is assigned in one module. */

import { expect, it } from "vitest";
import { readText, trackedFiles } from "./repository.ts";

const WORKER = "src/features/worker/";
const ATTEMPT = `${WORKER}attempt/attempt.ts`;

const [, members = ""] = readText(ATTEMPT).split("export class Attempt {");
const fields = [...members.matchAll(/^ {2}(\w+)(?:\??:| =) /gm)].map(([, field]) => field);
const sources = trackedFiles()
  .filter((path) => /^src\/.*\.ts$/.test(path))
  .map((path) => ({ path, text: readText(path) }));

/** Within the worker's folder, any object with such a field counts as an attempt. Elsewhere, its name must say so. */
function receiverIn(path: string): string {
  if (path === ATTEMPT) return "this";
  return path.startsWith(WORKER) ? "(?<!\\bthis)" : "[aA]ttempt";
}

it("finds the fields", () => {
  expect(fields).toEqual(expect.arrayContaining(["workflow", "phase", "wasSent"]));
});

it.each(fields)("attempt.%s has one writer", (field) => {
  const writers = sources.filter(({ path, text }) =>
    new RegExp(`${receiverIn(path)}\\.${field} (?:\\?\\?|\\|\\||&&|[-+])?= `).test(text),
  );
  expect(
    writers.map(({ path }) => path),
    "call a function of the module that attempt.ts names",
  ).toHaveLength(1);
});
