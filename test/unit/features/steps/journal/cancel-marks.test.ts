/** How a journal's record of a cancellation is read. */

import { expect, it } from "vitest";
import { cancelMarksOf } from "../../../../../src/features/steps/journal/cancel-marks.ts";
import { journalOf } from "../journal-of.ts";

it.each<[Record<string, string>, object]>([
  [{}, { overridesChildren: Infinity }],
  [
    { cancel_at: "5", overrides: "0" },
    { place: { at: 5, sent: 0 }, overridesChildren: "none" },
  ],
  [
    { cancel_at: "5 2", cancel_seen: "1", overrides: "7" },
    { place: { at: 5, sent: 2 }, isSeen: true, overridesChildren: 7 },
  ],
])("the cancellation in the journal %j is read as %j", (fields, marks) => {
  expect(cancelMarksOf(journalOf(fields))).toEqual({ isSeen: false, overridesUser: false, ...marks });
});
