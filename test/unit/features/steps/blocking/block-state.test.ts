import { expect, it } from "vitest";
import {
  applyToBlock,
  type Block,
  type BlockEvent,
  newsOf,
  nextBlock,
  readBlock,
} from "../../../../../src/features/steps/blocking/block-state.ts";
import { parseJournal } from "../../../../../src/features/steps/journal/journal.ts";
import { PARKED_AT } from "../../../../../src/protocol/shared-values.ts";

const DAY = 22 * 3_600_000;

const mismatched = (now: number, reason: "step" | "version" = "step"): BlockEvent => ({
  type: "mismatched",
  mismatch: { reason, message: "m" },
  now,
});
const FAILED = { type: "failed", of: "step", subject: "s", message: "m", error: "e", now: 0, dueAt: 500 } as const;

const mismatch = (retryAt: number, mismatchIntervalMs: number, reason: "step" | "version" = "step"): Block => ({
  blocked: { reason, message: "m", since: 0, retryAt },
  mismatchIntervalMs,
});
const failing = (of: "step" | "handler", stopped?: "crashed"): Block => ({
  blocked: {
    reason: "failing",
    message: "m",
    error: "e",
    part: of,
    since: 0,
    retryAt: stopped ? PARKED_AT : 500,
    stopped,
  },
  failing: { of, since: 0, until: DAY, stopped },
  operatorTriesSeen: 0,
});
const [MISMATCH, FAILING, STOPPED] = [mismatch(1000, 1000), failing("step"), failing("step", "crashed")];
const BOTH = { ...FAILING, ...MISMATCH };
const RENEWED = { failing: { of: "step", since: 0 } } as const;
const FREED = { operatorTriesSeen: 0 };
const TRIED = { ...FAILING, operatorTries: 2 };
const COMPLETED = { type: "completed", next: undefined, now: 0 } as const;
const tryAt = (now: number): BlockEvent => ({ type: "try_begun", now });

it.each<[title: string, before: Block, event: BlockEvent, after: Block, isReported: boolean]>([
  ["a mismatch is tried after a second", {}, mismatched(0), MISMATCH, true],
  ["its interval doubles", MISMATCH, mismatched(1000), mismatch(3000, 2000), false],
  ["its interval ends at ten minutes", mismatch(0, 400_000), mismatched(0), mismatch(600_000, 600_000), false],
  ["an early try starts the intervals again", mismatch(9000, 8000), mismatched(5), mismatch(1005, 1000), false],
  ["a missing version is tried sooner", {}, mismatched(0, "version"), mismatch(20, 20, "version"), true],
  ["an error starts a day of tries", {}, FAILED, FAILING, true],
  ["a failed try does not extend the day", FAILING, { ...FAILED, now: 400 }, FAILING, false],
  ["tries that stop leave no due time", FAILING, { ...FAILED, stopped: "crashed" }, STOPPED, true],
  ["they are reported only once", STOPPED, { ...FAILED, stopped: "crashed" }, STOPPED, false],
  ["a mismatch keeps the record of an error", FAILING, mismatched(0), BOTH, true],
  ["that error is then no new block", BOTH, { ...FAILED, now: 400 }, { ...BOTH, ...FAILING }, false],
  ["a run that gets further frees the job", BOTH, { type: "advanced" }, FREED, false],
  ["a healthy suspension frees it", FAILING, { type: "recovered" }, FREED, false],
  ["a completion by hand frees it", FAILING, COMPLETED, FREED, false],
  ["a completion leaves a mismatch", BOTH, COMPLETED, { ...MISMATCH, ...FREED }, false],
  ["a completion leaves an error outside steps", failing("handler"), COMPLETED, failing("handler"), false],
  ["an operator's try is counted", TRIED, { type: "try_requested" }, { ...TRIED, operatorTries: 3 }, false],
  ["a try within the day does not extend it", TRIED, tryAt(DAY - 1), { ...TRIED, operatorTriesSeen: 2 }, false],
  ["a try after the day renews it", FAILING, tryAt(DAY), { ...FAILING, ...RENEWED }, false],
  ["a try resumes tries that have stopped", STOPPED, tryAt(1), { ...STOPPED, ...RENEWED }, false],
  ["a handler whose tries have stopped starts anew", failing("handler", "crashed"), tryAt(1), FREED, false],
])("%s", (_, before, event, after, isReported) => {
  const next = nextBlock(before, event);
  expect({ ...before, ...next }).toEqual(after);
  expect(newsOf(before, next)).toEqual(isReported ? after.blocked : undefined);
});

it("stores a block in the form that released workers read", () => {
  const journal = parseJournal(new Map([["w:tried", "2"]]));
  expect(applyToBlock(journal, FAILED)).toEqual([
    ["w:blocked", '{"reason":"failing","message":"m","since":0,"retryAt":500,"error":"e","part":"step"}'],
    ["w:failing", '{"of":"step","since":0,"until":79200000}'],
    ["w:blocks", "2"],
  ]);
  expect(readBlock(journal)).toEqual({ ...TRIED, operatorTriesSeen: 2 });
});

it("counts an operator's try although the record of the error is damaged", () => {
  const journal = parseJournal(new Map([["w:failing", "{"]]));
  expect(applyToBlock(journal, { type: "try_requested" })).toEqual([["w:tried", "1"]]);
});
