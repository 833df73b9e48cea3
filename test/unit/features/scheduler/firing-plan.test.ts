/** Which due occurrences fire, for each policy and on both sides of each limit. */

import { describe, expect, it } from "vitest";
import {
  type FiringPolicy,
  firingDecision,
  LATE_MS_MAX,
  lastMove,
  policyOf,
} from "../../../../src/features/scheduler/firing-plan.ts";
import { Recurrence, type RecurrenceRule } from "../../../../src/features/scheduler/recurrence.ts";
import { ENDED_AT } from "../../../../src/protocol/shared-values.ts";

const HOUR = 3_600_000;

/** The time in hours after the occurrence that is due. */
const at = (hours: number) => Date.UTC(2030, 0, 1) + hours * HOUR;

interface Case {
  readonly nowMs: number;
  readonly policy?: FiringPolicy;
  readonly dueAtMs?: number;
  readonly untilMs?: number;
}

function decide(rule: RecurrenceRule, { nowMs, policy = {}, dueAtMs = at(0), untilMs }: Case) {
  return firingDecision({ dueAtMs, untilMs }, { recurrence: new Recurrence(rule), policy, nowMs });
}

const missed = (count: number, hour: number) => ({ count, slotAtMs: at(hour), why: "missed" });
const fires = (hour: number, skipped?: object) => ({
  kind: "fire",
  slotAtMs: at(hour),
  nextAtMs: at(hour + 1),
  skipped,
});
const skips = (count: number, hour: number) => ({ kind: "skip", nextAtMs: at(hour + 1), skipped: missed(count, hour) });

const SKIP = { missed: "skip" } as const;

describe.each([
  { kind: "interval", rule: { every: HOUR, start: at(-24) } },
  { kind: "pattern", rule: { pattern: "0 * * * *" } },
])("an hourly $kind", ({ rule }) => {
  it.each<[string, Case, object]>([
    ["fires on time", { nowMs: at(0) }, fires(0)],
    ["fires late, until the next is due", { nowMs: at(1) - 1 }, fires(0)],
    ["fires only the latest by default", { nowMs: at(1) }, fires(1, missed(1, 0))],
    ["counts all that it has missed", { nowMs: at(3.5) }, fires(3, missed(3, 2))],
    ["tolerates a minute under skip", { nowMs: at(0) + LATE_MS_MAX, policy: SKIP }, fires(0)],
    ["skips after that minute", { nowMs: at(0) + LATE_MS_MAX + 1, policy: SKIP }, skips(1, 0)],
    ["measures that minute from the latest", { nowMs: at(3), policy: SKIP }, fires(3, missed(3, 2))],
    ["skips all if the latest is late", { nowMs: at(3.5), policy: SKIP }, skips(4, 3)],
    ["catches up from the oldest", { nowMs: at(3), policy: { missed: { all: 4 } } }, fires(0)],
    ["catches up on the newest that fit", { nowMs: at(3), policy: { missed: { all: 3 } } }, fires(1, missed(1, 0))],
    ["catches up on 100 at most", { nowMs: at(150), policy: { missed: { all: 500 } } }, fires(51, missed(51, 50))],
    ["fires nothing from after its end", { nowMs: at(5), untilMs: at(2.5) }, fires(2, missed(2, 1))],
    ["fires nothing early because of its end", { nowMs: at(0), untilMs: at(5) }, fires(0)],
    ["is late by the clock, also after its end", { nowMs: at(5), untilMs: at(2), policy: SKIP }, skips(3, 2)],
    [
      "finds a lost next occurrence without firing",
      { nowMs: at(2.5), dueAtMs: 0 },
      { kind: "skip", nextAtMs: at(3), skipped: { count: 0, slotAtMs: 0, why: "missed" } },
    ],
  ])("%s", (_name, given, expected) => {
    expect(decide(rule, given)).toEqual(expected);
  });

  describe.each([
    { name: "by default", policy: {}, otherwise: fires(3, missed(3, 2)) },
    { name: "under skip", policy: SKIP, otherwise: skips(4, 3) },
  ])("after a change of time zone, $name,", ({ policy, otherwise }) => {
    const nowMs = at(3.5);

    it.each([
      { name: "that the change has put in the past", at: at(3), from: at(8), catchesUp: true },
      { name: "that it has put at its own time", at: at(0), from: at(8), catchesUp: true },
      { name: "that became due only after it", at: at(0) - 1, from: at(8), catchesUp: false },
      { name: "a minute after their former time", at: at(3), from: nowMs - LATE_MS_MAX, catchesUp: true },
      { name: "later than that", at: at(3), from: nowMs - LATE_MS_MAX - 1, catchesUp: false },
      { name: "once the clock is back before it", at: at(4), from: at(8), catchesUp: false },
    ])("catches up on occurrences $name: $catchesUp", ({ at: movedAt, from, catchesUp }) => {
      const moved = { at: movedAt, from, to: at(0) };
      expect(decide(rule, { nowMs, policy: { ...policy, moved } })).toEqual(catchesUp ? fires(0) : otherwise);
    });
  });
});

it.each([
  { rule: { every: HOUR, start: at(0) }, hours: 2000, count: 1998 },
  { rule: { pattern: "0 * * * *" }, hours: 999, count: 997 },
  { rule: { pattern: "0 * * * *" }, hours: 1000, count: 997 },
  { rule: { pattern: "0 * * * *" }, hours: 2000, count: 997 },
])("$rule finds the newest after $hours hours, and counts $count as missed", ({ rule, hours, count }) => {
  const decision = decide(rule, { nowMs: at(hours), policy: { missed: { all: 3 } } });
  expect(decision).toEqual(fires(hours - 2, missed(count, hours - 3)));
});

it.each([
  { day: "2030-03-29", next: "2030-03-30T01:30Z", skipped: undefined },
  { day: "2030-03-30", next: "2030-04-01T00:30Z", skipped: expect.objectContaining({ count: 1, why: "dst" }) },
])("reports a local time only if a clock change skips it: after $day", ({ day, next, skipped }) => {
  const dueAtMs = Date.parse(`${day}T01:30Z`);
  const decision = decide({ pattern: "30 2 * * *", tz: "Europe/Berlin", missing: "skip" }, { dueAtMs, nowMs: dueAtMs });
  expect(decision).toEqual({ kind: "fire", slotAtMs: dueAtMs, nextAtMs: Date.parse(next), skipped });
});

it("a pattern whose stored interval is 0 is still a pattern", () => {
  expect(decide({ pattern: "0 * * * *", every: 0 }, { nowMs: at(3) })).toEqual(fires(3, missed(3, 2)));
});

it("a pattern without a further occurrence fires its last one, and ends", () => {
  const dueAtMs = Date.UTC(9999, 0, 1);
  const decision = decide({ pattern: "0 0 1 1 *" }, { dueAtMs, nowMs: dueAtMs });
  expect(decision).toEqual({ kind: "fire", slotAtMs: dueAtMs, nextAtMs: ENDED_AT, skipped: undefined });
});

it.each([
  { aheadMs: LATE_MS_MAX, counts: true },
  { aheadMs: LATE_MS_MAX + 1, counts: false },
])("a change of time zone that is $aheadMs ms ahead of the clock counts: $counts", ({ aheadMs, counts }) => {
  const moved = { at: at(0) + aheadMs, from: at(8), to: at(1) };
  expect(lastMove({ moved }, at(0))).toBe(counts ? moved : undefined);
});

it.each([undefined, "", "{", "null", "5"])("the stored policy %j is the default", (stored) => {
  expect(policyOf(stored)).toEqual({});
});

it("a stored policy is read", () => {
  expect(policyOf('{"missed":"skip"}')).toEqual(SKIP);
});
