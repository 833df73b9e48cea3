/** What an operator's retry or promotion leaves in a journal. */

import { expect, it } from "vitest";
import {
  applyOperatorChanges,
  noteRetryTime,
  retryTimesOf,
} from "../../../../../src/features/steps/repair/operator-changes.ts";
import { journalOf } from "../journal-of.ts";

it("a retry is listed among the latest five, once however often its run is repeated", () => {
  const journal = journalOf({});
  for (const at of [1, 2, 3, 4, 5, 6, 6]) noteRetryTime(journal, at);
  expect(retryTimesOf(journal)).toEqual([2, 3, 4, 5, 6]);
});

it.each([
  ["due", { sleep: 5, backoff: 5, undo: 5, delay: 5, wait: 9, done: 9 }],
  ["w:backoff", { sleep: 9, backoff: 5, undo: 5, delay: 9, wait: 9, done: 9 }],
])("a new time in %s moves the steps that it is meant for, and never a wait's timeout", (field, times) => {
  const waiting = { state: "waiting", dueAt: 9 };
  const steps = {
    sleep: { ...waiting, kind: "sleep" },
    backoff: { ...waiting, failed: 1 },
    undo: { ...waiting, kind: "undo", failed: 1 },
    delay: waiting,
    wait: { ...waiting, kind: "wait" },
    done: { kind: "sleep", dueAt: 9 },
  };
  const journal = journalOf({ [field]: "5" }, steps);
  expect(applyOperatorChanges(journal).at(-1)).toEqual([[field, ""]]);
  expect(Object.fromEntries([...journal.entries].map(([name, { dueAt }]) => [name, dueAt]))).toEqual(times);
});
