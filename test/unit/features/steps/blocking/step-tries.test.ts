/** When a step blocks its job, when its tries stop, and what an operator's try changes. */

import { describe, expect, it } from "vitest";
import { type Block, newsOf, nextBlock, readBlock } from "../../../../../src/features/steps/blocking/block-state.ts";
import {
  accidentOf,
  failingOf,
  isBlocking,
  listedError,
  messageOf,
  reasonToStop,
  tryDelayMs,
} from "../../../../../src/features/steps/blocking/exhausted-steps.ts";
import { type Resumption, resume, resumptionOf } from "../../../../../src/features/steps/blocking/operator-try.ts";
import { endedCall } from "../../../../../src/features/steps/execution/child-outcome.ts";
import { parseJournal } from "../../../../../src/features/steps/journal/journal.ts";
import type { StepEntry } from "../../../../../src/features/steps/journal/step-entry.ts";
import { resultTooLarge } from "../../../../../src/features/steps/journal/step-errors.ts";
import { PARKED_AT } from "../../../../../src/protocol/shared-values.ts";
import { reportedCause } from "../../../../../src/transition/store/facts.ts";

const NOW = 1000;
const FAILING = '{"of":"step","since":0,"until":5000}';

/** A step that has failed once, and waits for its next attempt. */
const step = (more: object = {}) =>
  ({ kind: "run", state: "waiting", index: 0, after: 0, startedAt: 0, failed: 1, dueAt: 9000, ...more }) as StepEntry;
const failure = (message: string, more: object = {}) => ({
  failures: [{ startedAt: 0, finishedAt: 100, error: { name: "Error", message }, ...more }],
});
const journalOf = (fields: Record<string, string>) => parseJournal(new Map(Object.entries(fields)));

it.each<[object, boolean]>([
  [{}, false],
  [{ exhausted: true }, true],
  [{ stopped: "crashed" }, true],
  [{ exhausted: true, state: "completed" }, false],
  [{ exhausted: true, lost: true }, false],
  [{ exhausted: true, postponed: true }, false],
  [{ exhausted: true, postponed: true, limiter: "api" }, true],
  [{ limiter: "api" }, false],
])("a step with %j blocks its job: %s", (entry, expected) => {
  expect(isBlocking(step(entry))).toBe(expected);
});

it.each<[string, object, boolean]>([
  ["without a day of tries", { exhausted: true }, false],
  ["just before the end of its day", { exhausted: true, triesUntil: NOW + 1 }, false],
  ["at the end of its day", { exhausted: true, triesUntil: NOW }, true],
  ["that has asked for a delay", { exhausted: true, triesUntil: NOW, postponed: true }, false],
  ["that waits for a limiter", { triesUntil: NOW, limiter: "api" }, true],
  ["whose backoff ended within the day", { triesUntil: NOW, ...failure("down", { backoffMs: 899 }) }, true],
  ["whose backoff ends with the day", { triesUntil: NOW, ...failure("down", { backoffMs: 900 }) }, false],
  [
    "with such a backoff and no attempts",
    { triesUntil: NOW, exhausted: true, ...failure("down", { backoffMs: 900 }) },
    true,
  ],
])("tries stop only for a step that was due within a day that is over: one %s", (_, entry, stops) => {
  expect(reasonToStop(step(entry), NOW)).toBe(stops ? "expired" : undefined);
});

const failedCall = (value: string) =>
  endedCall(step({ kind: "call" }), { isDone: false, value, hasCrashed: reportedCause(value) === "crashed" }, NOW);

it.each<[string, object, string | undefined]>([
  ["an ordinary error", failure("down"), undefined],
  ["tries that have stopped", { stopped: "expired" }, "expired"],
  ["a result above the limit", { failures: [{ error: resultTooLarge("ship", 1) }] }, "unstorable"],
  ["a child that has completed", { kind: "call", childCompleted: true }, "unstorable"],
  ["a child that has crashed", failedCall("stalled"), "crashed"],
  ["a child that throws the word stalled", failedCall("Error: stalled"), undefined],
  ["a child without an error", { kind: "call" }, undefined],
  ["a function that throws the word stalled", failure("stalled"), undefined],
])("only an accident makes a failed step wait for an operator: %s", (_, entry, reason) => {
  expect(accidentOf(step(entry))).toBe(reason);
});

it("tries are five to ten minutes apart", () => {
  expect([0, 0.5, 1].map(tryDelayMs)).toEqual([300_000, 450_000, 600_000]);
});

it("a block lists its error without stack frames, in up to 1000 characters", () => {
  expect(listedError("Error: down\n    at a (a.js)\nCaused by: cut\n  |  at b (b.js)\nat last")).toBe(
    "Error: down\nCaused by: cut\nat last",
  );
  expect(listedError("x".repeat(1001))).toHaveLength(1000);
});

describe("the cause of a block", () => {
  const first = { name: "mail", entry: step(failure("no mail")) };

  it("is the first step that blocks, unless another waits for an operator", () => {
    const stopped = { name: "{undo}charge", entry: step({ kind: "undo", stopped: "expired", ...failure("no bank") }) };
    expect([failingOf([]), failingOf([first, { ...first, name: "later" }])?.expected]).toEqual([undefined, "mail"]);
    expect(failingOf([first, stopped])).toEqual({
      subject: 'The undo of step "charge"',
      error: expect.stringMatching(/^Error: no bank/),
      expected: "charge",
      part: "undo",
      stopped: "expired",
      failed: 1,
    });
  });

  it.each([
    [undefined, "own"],
    ["other", "other"],
  ])("names the job that a call waits for (substitute: %s)", (substituteId, id) => {
    const entry = step({ kind: "call", child: { id: "own", queueName: "c", key: "k", substituteId } });
    expect(failingOf([{ name: "ship", entry }])?.child).toEqual({ id, queueName: "c" });
  });

  it.each([
    [undefined, "keeps failing"],
    ["expired", "has failed, and its automatic retries have stopped"],
    ["crashed", "has crashed repeatedly, so its automatic retries have stopped"],
    ["unstorable", "has done its work, but its result cannot be stored"],
  ] as const)("with tries stopped as %s reads: %s", (stopped, text) => {
    expect(messageOf({ subject: "It", error: "Error: down\n    at a", stopped })).toBe(`It ${text}: Error: down`);
  });
});

describe("an operator's request", () => {
  it.each<[Record<string, string>, Resumption | undefined]>([
    [{ "w:tried": "1", "w:backoff": "5" }, undefined],
    [{ "w:failing": FAILING, "w:blocks": "0" }, undefined],
    [{ "w:failing": FAILING, "w:blocks": "1", "w:tried": "1", "w:backoff": "5" }, "backoff"],
    [{ "w:failing": FAILING, "w:blocks": "1", "w:tried": "2", "w:backoff": "5" }, "try"],
  ])("in %j is %s", (fields, how) => {
    expect(resumptionOf(journalOf(fields))).toBe(how);
  });

  const anew = { dueAt: NOW, stopped: undefined, triesUntil: undefined, crashes: undefined };

  it.each<[Resumption, object, object]>([
    ["try", {}, {}],
    ["try", { triesUntil: NOW }, { triesUntil: undefined }],
    ["try", { exhausted: true }, { dueAt: NOW }],
    ["try", { exhausted: true, triesUntil: NOW + 1 }, { dueAt: NOW }],
    ["try", { exhausted: true, triesUntil: NOW }, anew],
    ["try", { exhausted: true, limiter: "api" }, {}],
    ["try", { exhausted: true, lost: true }, {}],
    ["try", { kind: "undo", stopped: "crashed", crashes: 3, triesUntil: NOW + 1 }, anew],
    ["try", { kind: "call", stopped: "crashed" }, { stopped: undefined }],
    ["backoff", { triesUntil: NOW }, { dueAt: NOW }],
    ["backoff", { stopped: "expired", triesUntil: NOW }, {}],
    ["backoff", { kind: "sleep" }, {}],
  ])("for a %s changes a step with %j by %j", (how, entry, change) => {
    const journal = journalOf({});
    journal.entries.set("ship", step(entry));
    resume(journal, how, NOW);
    expect(journal.entries.get("ship")).toEqual(step({ ...entry, ...change }));
  });

  it.each([
    [
      "try",
      [
        ["w:backoff", ""],
        ["w:blocks", "2"],
      ],
    ],
    ["backoff", [["w:backoff", ""]]],
  ] as const)("for a %s is used up", (how, changes) => {
    const journal = journalOf({ "w:failing": FAILING, "w:blocks": "1", "w:tried": "2", "w:backoff": "5" });
    expect(resume(journal, how, NOW)).toEqual(changes);
  });
});

describe("a block", () => {
  const blocked = { reason: "failing", message: "m", since: 5, retryAt: 500 } as const;
  const failing = { of: "step", since: 5, until: 9000 } as const;
  const next = { subject: 'Step "mail"', error: "Error: down", expected: "mail" };

  it.each([
    [100, 105],
    [999, 1049],
    [1000, 1300],
  ])("by a missing version that was tried after %i ms is next tried after %i ms", (mismatchIntervalMs, ms) => {
    const mismatch = { reason: "version", message: "m" } as const;
    const before = { blocked: { ...mismatch, since: 5, retryAt: NOW }, mismatchIntervalMs };
    expect(nextBlock(before, { type: "mismatched", mismatch, now: NOW })).toEqual({
      blocked: { ...mismatch, since: 5, retryAt: NOW + ms },
      mismatchIntervalMs: ms,
    });
  });

  it.each([
    [undefined, NOW],
    ["expired", PARKED_AT],
  ] as const)("passes to the next failing step after a completion by hand (stopped: %s)", (stopped, retryAt) => {
    const after = nextBlock({ blocked, failing }, { type: "completed", next: { ...next, stopped }, now: NOW });
    const message = expect.stringMatching(/^Step "mail" /);
    expect(after).toEqual({
      blocked: { ...blocked, expected: "mail", error: "Error: down", part: "step", message, retryAt, stopped },
    });
    expect(Object.keys(after)).toEqual(["blocked"]);
  });

  it.each<[string, Block]>([
    ["a mismatch", { blocked: { ...blocked, reason: "step" }, failing }],
    ["a called job", { blocked, failing: { ...failing, of: "child" } }],
    ["nothing", {}],
  ])("by %s is unchanged by a completion while another step fails", (_, before) => {
    expect(nextBlock(before, { type: "completed", next, now: NOW })).toStrictEqual({});
  });

  it("that is only a mismatch counts a try, and is no news when it ends", () => {
    const before: Block = { blocked: { ...blocked, reason: "step" }, operatorTries: 1 };
    expect(nextBlock(before, { type: "try_begun", now: NOW })).toStrictEqual({ operatorTriesSeen: 1 });
    expect(newsOf(before, nextBlock(before, { type: "advanced" }))).toBeUndefined();
  });

  it("is not shown for a job that has ended", () => {
    const journal = journalOf({ "w:blocked": JSON.stringify(blocked), "w:interval": "40" });
    expect(readBlock(journal)).toEqual({ blocked, mismatchIntervalMs: 40 });
    expect(readBlock(journal, "dead")).toEqual({ mismatchIntervalMs: 40 });
  });
});
