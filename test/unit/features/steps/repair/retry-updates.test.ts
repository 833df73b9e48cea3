/** What a reopened step keeps. */

import { expect, it } from "vitest";
import { reopened } from "../../../../../src/features/steps/repair/retry-updates.ts";
import { journalOf, step } from "../journal-of.ts";

const ended = { state: "failed", order: 3, finishedAt: 9, failed: 2, dueAt: 7, failures: [] };
const child = { id: "JOB0Nb1VTbfnu4", queueName: "p", key: "k" };

it.each<[string, object, object | undefined]>([
  ["a function with new attempts", { exhausted: true, triesUntil: 1, stopped: "expired" }, { failures: [] }],
  ["an undo without its crashes", { kind: "undo", crashes: 3, lostTo: "race" }, { kind: "undo", failures: [] }],
  [
    "a call with its child",
    { kind: "call", child, failures: undefined, stopBy: 1 },
    { kind: "call", child, failures: [] },
  ],
  [
    "a wait with its deadline",
    { kind: "wait", message: "paid", messageNumber: 1, sentAt: 2 },
    { kind: "wait", dueAt: 7 },
  ],
  ["no wait without a deadline", { kind: "wait", dueAt: undefined }, undefined],
  ["no call without a child", { kind: "call", dueAt: undefined }, undefined],
])("a retry reopens %s", (_, entry, open) => {
  expect(reopened(journalOf({}), "a", step({ ...ended, ...entry }))).toEqual(
    open && step({ ...open, state: "waiting" }),
  );
});
