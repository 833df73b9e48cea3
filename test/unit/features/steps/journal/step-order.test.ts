/** The order in which a journal's steps are listed. */

import { expect, it } from "vitest";
import { byStart } from "../../../../../src/features/steps/journal/journal.ts";

it("orders steps by the outcome that they followed, and then by their position", () => {
  const steps = [
    { name: "third", after: 2, index: 0 },
    { name: "second", after: 1, index: 2 },
    { name: "first", after: 1, index: 1 },
  ];
  expect(steps.toSorted(byStart).map(({ name }) => name)).toEqual(["first", "second", "third"]);
});
