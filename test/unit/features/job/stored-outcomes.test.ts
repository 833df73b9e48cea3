/** How a client reads a job's errors and attempts, keeps track of its result, and warns when its add is dropped. */

import { describe, expect, it } from "vitest";
import { QueueKeys } from "../../../../src/features/command/queue-keys.ts";
import { DeliveredResults } from "../../../../src/features/job/delivered-results.ts";
import { DroppedAddWatch } from "../../../../src/features/job/dropped-add-watch.ts";
import { EarlyResults } from "../../../../src/features/job/early-results.ts";
import { errorLine } from "../../../../src/features/job/error-line.ts";
import { checkedRemove, checkedRetry, isForced } from "../../../../src/features/job/job-arguments.ts";
import { parseJobError } from "../../../../src/features/job/job-error.ts";
import { readHistory, readLastError } from "../../../../src/features/job/job-history.ts";
import { KEYLESS } from "../../../../src/features/payload/stored-texts.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { reportedCause } from "../../../../src/transition/store/facts.ts";
import { rejectionOf } from "../../protocol/rejection.ts";
import { Patient } from "../doctor/damage.ts";
import { ScriptedEngine } from "../queue/scripted-engine.ts";

const ID = "JOB0000000000A";

describe("an error's text", () => {
  it.each([
    ["TypeError", { name: "TypeError", message: "" }],
    ["Errors happen", { message: "Errors happen" }],
    ["not found: a", { message: "not found: a" }],
    ["  at noon", { message: "  at noon" }],
    ["a.B: one\n  at x\ntwo at y\n  at z ", { name: "a.B", message: "one\n  at x\ntwo at y", stack: ["at z"] }],
    ["no\n    code: 7", { message: "no", code: 7 }],
    ["no\n    code: true", { message: "no\n    code: true" }],
    ["no\n    code: E1", { message: "no\n    code: E1" }],
  ])("%j is parsed as %j", (text, expected) => {
    expect(parseJobError(text)).toEqual({ stack: [], errors: [], ...expected });
  });

  it("is split into at most eight causes", () => {
    let error = parseJobError([..."0123456789"].join("\ncaused by "));
    while (error.cause !== undefined) error = error.cause;
    expect(error.message).toBe("8\ncaused by 9");
  });

  it.each([
    ["Error: a\ncaused by Error: b\ncaused by TypeError: c", "Error: a (caused by TypeError: c)"],
    ["Error: failed with b\ncaused by Error: b", "Error: failed with b"],
    ['Error: a\ncaused by Error\n    code: "E1"', "Error: a (caused by Error: E1)"],
    [
      "Error: a\ncaused by AggregateError\n    includes Error: b\n    includes Error: c",
      "Error: a (caused by Error: b)",
    ],
    ["AggregateError: a\n    includes Error: b", "AggregateError: a"],
    ["Error: a\ncaused by ", "Error: a"],
    ["Clean-up failed: a\nThe job ended because of: b\ncaused by c", "Clean-up failed: a"],
  ])("%j is shortened to %j", (text, line) => {
    expect(errorLine(text)).toBe(line);
  });

  it.each([
    ["Clean-up failed: stalled", true],
    ["Clean-up failed: one\ntwo\nThe job ended because of: stalled", true],
    ["Error: stalled", false],
    ["stalled twice", false],
  ])("%j says that the job crashed: %s", (text, isCrash) => {
    expect(reportedCause(text) === "crashed").toBe(isCrash);
  });
});

describe("a job's attempts", () => {
  const rowOf = (entries: (object | string)[], fields: Record<string, string> = {}) =>
    new Map([
      ["history_next", `${entries.length}`],
      ...entries.map(
        (entry, at) => [`history:${at}`, typeof entry === "string" ? entry : JSON.stringify(entry)] as const,
      ),
      ...Object.entries(fields),
    ]);

  it("leave out malformed entries and values", () => {
    const entries = ["{", { attempt: "1" }, { attempt: 2, worker: 7, startedAt: "1", finishedAt: 5 }];
    const backwards = { attempt: 3, worker: "w", startedAt: 9, finishedAt: 5 };
    expect(readHistory(rowOf([...entries, backwards], { stacktrace: "{" }), KEYLESS)).toEqual([
      { attempt: 2, outcome: "stalled", finishedAt: 5 },
      { ...backwards, outcome: "stalled", durationMs: 0 },
    ]);
  });

  it("take a shortened error from a later attempt with the same beginning and length", () => {
    const errors = [
      { error: "gone", bytes: 9 },
      { error: "time", bytes: 7 },
      { error: "time", bytes: 9 },
      { error: "timeout" },
    ];
    const row = rowOf(
      errors.map((entry, attempt) => ({ attempt, ...entry })),
      { last_error: "timed out" },
    );
    expect(readHistory(row, KEYLESS).map(({ error }) => error?.message)).toEqual([
      "gone…",
      "timeout",
      "timed out",
      "timeout",
    ]);
  });

  it("get the stack traces that were stored apart from their messages, newest first", () => {
    const stacktrace = JSON.stringify(["Error: no\n  at second", "Error: no\n  at third"]);
    const row = rowOf(
      [1, 2, 3].map((attempt) => ({ attempt, error: "no" })),
      { stacktrace, last_error: "other" },
    );
    expect(readHistory(row, KEYLESS).map(({ error }) => error?.stack)).toEqual([[], ["at second"], ["at third"]]);
    expect(readLastError(row, KEYLESS)).toMatchObject({ message: "other", stack: [] });
  });
});

describe("a result that arrives before the reply to its add", () => {
  it("is held in its longer form, but not for an add that began later", () => {
    const early = new EarlyResults();
    const first = early.begin();
    early.hold({ id: "A", waiters: 1 });
    early.hold({ id: "A" });
    const second = early.begin();
    expect([early.end(second, "A"), early.end(first, "A")]).toEqual(["none", { id: "A", waiters: 1 }]);
  });

  it("may have been missed after a gap, or behind 1,000 others", () => {
    const after = (happen: (early: EarlyResults) => void) => {
      const early = new EarlyResults();
      early.noteGap();
      const since = early.begin();
      happen(early);
      return early.end(since, "0");
    };
    const messages = (count: number) => (early: EarlyResults) => {
      for (let at = 0; at < count; at++) early.hold({ id: `${at}` });
    };
    const cases = [messages(0), messages(1000), messages(1001), (early: EarlyResults) => early.noteGap()];
    expect(cases.map(after)).toEqual(["none", { id: "0" }, "unknown", "unknown"]);
  });
});

describe("a delivered result", () => {
  function deliver(joins: number, markedMs: number, completion?: { waiters: number; keepMs?: number }) {
    const engine = new ScriptedEngine();
    const { clock } = engine.ports;
    const results = new DeliveredResults(engine, new QueueKeys("q"));
    results.note({
      id: ID,
      joins,
      markedUntil: clock.now() + markedMs,
      completion: completion && { id: ID, ...completion },
    });
    return { clock, results, expiries: () => engine.asks.map(({ args }) => Number(args[2])) };
  }

  it.each([
    [2, 60_001, { waiters: 2 }, [60_000]],
    [2, 60_000, { waiters: 2 }, []],
    [1, 99_000, { waiters: 2 }, []],
    [0, 99_000, { waiters: 0 }, []],
    [1, 99_000, { waiters: 1, keepMs: 70_000 }, [70_000]],
  ])("with %i callers here, a wait of %i ms and %j expires in %j ms", (joins, markedMs, completion, expected) => {
    expect(deliver(joins, markedMs, completion).expiries()).toEqual(expected);
  });

  it.each([
    [10_000, [60_000]],
    [10_001, []],
  ])("whose message is %i ms late expires in %j ms", (lateMs, expected) => {
    const { clock, results, expiries } = deliver(1, 99_000);
    clock.shift(lateMs);
    for (let count = 0; count < 2; count++) results.receive({ id: ID, waiters: 1 });
    expect(expiries()).toEqual(expected);
  });
});

it.each([
  [{ state: "dead" }, "is dead"],
  [{ cancel: "" }, "was cancelled or has missed its deadline, and is still stopping"],
  [{ clean_up: "running" }, "is being undone"],
  [{ blocked: '{"reason":"failing","message":""}' }, "is blocked by an error"],
  [{ blocked: '{"reason":"step","message":""}' }, "is blocked, because the deployed code does not match it"],
  [{ state: "active" }, undefined],
])("adds that are dropped for a job with %j are reported at most once", async (fields, problem) => {
  const engine = new EmbeddedEngine({ ports: createTestPorts() });
  const id = await new Patient(engine, "q").row(fields);
  const lines: string[] = [];
  const watch = new DroppedAddWatch(engine, { warn: (_, text) => void lines.push(text), isSilenced: () => false });
  watch.noteAll(["added", "deduplicated", "duplicate"].map((outcome) => ({ id, queue: "q", outcome })));
  await watch.idle();
  const line = `a job was not added, because job ${id} has its deduplication ID. That job ${problem}.`;
  expect(lines).toEqual(problem === undefined ? [] : [line]);
});

describe("optional arguments", () => {
  it.each([
    { cleanUp: true, fromStep: "pay" },
    { cleanUp: true, state: "completed" },
    { cleanUp: "yes" },
    { skipFailedChildren: 1 },
    { messages: "keep" },
    "active",
    null,
  ])("of retry cannot be %j", (how) => {
    expect(rejectionOf(() => checkedRetry(how as never)).code).toBe("invalid_option");
  });

  it("of cancel must be an object", () => {
    expect([{}, { force: true }].map((options) => isForced(options))).toEqual([false, true]);
    for (const options of [1, [ID], null])
      expect(rejectionOf(() => isForced(options as never)).code).toBe("invalid_option");
  });

  it("of retry and remove ignore the index that map passes", () => {
    expect([checkedRetry(1 as never).state, checkedRemove(1).removeChildren]).toEqual(["dead", false]);
  });
});
