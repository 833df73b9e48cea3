import { expect, test } from "vitest";
import { TurnJob } from "../../../../../src/features/command/turn-call.ts";
import { Attempt } from "../../../../../src/features/worker/attempt/attempt.ts";
import type { SettlementOp } from "../../../../../src/features/worker/attempt/settlement.ts";
import { judgeSettlement } from "../../../../../src/features/worker/attempt/verdict.ts";

const LEASE_UNTIL = 1000;
const STALE = "EMQSTALE retry token mismatch";

/** An attempt whose settlement is decided; its lease holds until 1000. */
function setup(op: SettlementOp, wasSent: boolean): Attempt {
  const unset = { name: "", opts: "", lane: "", stalled: "", deferred: "" };
  const attempt = new Attempt(new TurnJob({ id: "JOB04s4VynApsZ", token: 3, payload: "{}", ...unset }), 0, LEASE_UNTIL);
  attempt.op = op;
  attempt.wasSent = wasSent;
  attempt.values = op === "fail" ? ["1000", "5", "error"] : [];
  return attempt;
}

const CASES: readonly (readonly [SettlementOp, boolean, string | undefined, number, unknown])[] = [
  ["complete", false, undefined, 500, { kind: "completed" }],
  ["completeWithResult", false, undefined, 2000, { kind: "completed" }],
  ["complete", false, "0", 500, { kind: "lost" }],
  ["complete", true, "0", 500, { kind: "completed" }],
  ["completeWithResult", true, "0", 1000, { kind: "lost" }],
  ["completeWithResult", true, "EMQSTATE job is not active", 500, { kind: "completed" }],
  ["completeWithResult", true, "EMQSTATE job is not active", 1500, { kind: "lost" }],
  ["completeWithResult", false, "EMQSTATE job is not active", 500, { kind: "lost" }],
  ["complete", true, "EMQSTALE complete token mismatch", 500, { kind: "lost" }],
  ["fail", false, undefined, 500, { kind: "failed", outcome: "scheduled" }],
  ["fail", false, "dead", 500, { kind: "failed", outcome: "dead" }],
  ["fail", false, STALE, 500, { kind: "lost" }],
  ["fail", true, "EMQSTATE job is not active", 500, { kind: "failed", outcome: "scheduled" }],
  ["fail", true, STALE, 1500, { kind: "lost" }],
  ["kill", false, undefined, 500, { kind: "failed", outcome: "dead" }],
  ["kill", true, "EMQSTATE job is not active", 500, { kind: "failed", outcome: "dead" }],
  ["kill", false, "EMQSTALE job gone", 500, { kind: "lost" }],
  ["delay", false, undefined, 500, { kind: "returned" }],
  ["delayUntil", true, "EMQSTATE job is not active", 500, { kind: "returned" }],
  ["requeue", false, STALE, 500, { kind: "returned" }],
];

test.each(CASES)("the reply to %s, resent: %s, gives verdict %s at %i", (op, wasSent, verdict, now, judgement) => {
  expect(judgeSettlement(setup(op, wasSent), verdict, now)).toMatchObject(judgement as object);
});

test("a repeated last failure counts as the death of the job", () => {
  const attempt = setup("fail", true);
  attempt.values = ["1000", "3", "error"];
  expect(judgeSettlement(attempt, "EMQSTATE job is not active", 500)).toEqual({ kind: "failed", outcome: "dead" });
});
