/** The parts of a worker and of a step run call each other by name, so that "go to definition" finds the receiver. */

import { expect, it } from "vitest";
import { readText, trackedFiles } from "./repository.ts";

const FOLDERS = /^src\/features\/(?:worker|steps|replay-check)\/.*\.ts$/;

/** A member such as `readonly onEnd: () => void;`. */
const CALLBACK = /^ {2}(?:readonly )?(on[A-Z]\w*)\??[:(].*;$/gm;

const ALLOWED = [
  // The user gives or calls these.
  "onBatch",
  "onFailure",
  "onPoison",
  "onSuspend",
  // These have several receivers, such as a worker, a sandbox and a replay check.
  "onCall",
  "onDateWait",
  "onExit",
  "onGathering",
  "onLoading",
  // Each of these is made for one call, step or batch, and holds its state.
  "onChange",
  "onNewOutcome",
  "onPermit",
  "onPermitWait",
  "onProgress",
  "onRefused",
];

it("has no callback where a part could call its one receiver by name", () => {
  const names = trackedFiles()
    .filter((path) => FOLDERS.test(path))
    .flatMap((path) => [...readText(path).matchAll(CALLBACK)].map(([, name]) => name));
  expect(new Set(names), "see src/features/worker/later-parts.ts").toEqual(new Set(ALLOWED));
});
