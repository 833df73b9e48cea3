/** A URL's `pathname` is percent-encoded, so it works as a file's path only until a folder's name has a space. */

import { expect, it } from "vitest";
import { hits, readText, trackedFiles } from "./repository.ts";

it("a module's URL becomes a path through fileURLToPath, not pathname", () => {
  const found = trackedFiles()
    .filter((path) => /\.(?:[cm]?[jt]sx?|md)$/.test(path))
    .flatMap((path) => hits(path, readText(path), /import\.meta\.url[\s,)]+\.pathname/));
  expect(found).toEqual([]);
});
