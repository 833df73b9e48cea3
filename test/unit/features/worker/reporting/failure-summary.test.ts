/** Which failures the log counts as alike, and what its summary says. */

import { expect, it } from "vitest";
import { FailureLog } from "../../../../../src/features/worker/reporting/failure-log.ts";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";

function setup() {
  const { clock, logger } = createTestPorts();
  const log = new FailureLog(clock, logger, "w");
  const failure = { error: new Error("No"), attempt: 2, willRetry: true, step: undefined, isUndo: false };
  const note = (name: string, change = {}) => log.note({ id: "J", name }, { ...failure, ...change });
  return { clock, log, note, lines: () => logger.messages("warn") };
}

it("job names, steps and undos each get a line, but numbered steps share one", () => {
  const { note, lines } = setup();
  note("v1");
  note("v2");
  note("v1", { step: "pay-1" });
  note("v1", { step: "pay-2" });
  note("v1", { step: "pay-1", isUndo: true, willRetry: false });
  expect(lines()).toEqual([
    'w: job J ("v1") failed, attempt 2, and will be retried: Error: No',
    'w: job J ("v2") failed, attempt 2, and will be retried: Error: No',
    'w: job J ("v1") failed in step "pay-1", attempt 2, and will be retried: Error: No',
    'w: job J ("v1") failed in the undo of step "pay-1", attempt 2, and will not be retried: Error: No',
  ]);
});

it("a summary names the three commonest kinds of its own minute, and a stop logs the last", async () => {
  const { clock, log, note, lines } = setup();
  for (const name of "aabbbbcccddddd") note(name);
  await clock.advance(60_000);
  note("c");
  await clock.advance(60_000);
  for (const name of "cc") note(name);
  log.stop();
  expect(lines().slice(4)).toEqual([
    'w: 10 more attempts failed in the last minute; 4 like "d": Error: No; 3 like "b": Error: No; 2 like "c": Error: No',
    'w: 1 more attempt failed in the last minute; 1 like "c": Error: No',
    'w: 2 more attempts failed in the last minute; 2 like "c": Error: No',
  ]);
});

it("a new kind gets a line again in the minute after ten others", async () => {
  const { clock, note, lines } = setup();
  for (const name of "abcdefghij") note(name);
  await clock.advance(60_000);
  note("k");
  expect(lines().slice(10)).toEqual([expect.stringContaining('("k") failed')]);
});

it.each([
  [new Error("Middle", { cause: new TypeError("Inner") }), " (caused by TypeError: Inner)"],
  [Object.assign(new Error(""), { code: "EPIPE" }), " (caused by Error: EPIPE)"],
  [new AggregateError([new Error("First"), new Error("Second")], ""), " (caused by Error: First)"],
  [new AggregateError([new Error("First")], "All"), " (caused by AggregateError: All)"],
  [new Error("failed"), ""],
])("a line has the innermost cause, unless that adds nothing (%#)", (cause, suffix) => {
  const { note, lines } = setup();
  note("a", { error: new Error("fetch failed", { cause }) });
  expect(lines()[0]?.split("retried: ")[1]).toBe(`Error: fetch failed${suffix}`);
});
