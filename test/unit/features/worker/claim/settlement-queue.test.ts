/** Settlements as arguments of a TURN. */

import { describe, expect, it } from "vitest";
import { RetentionPolicy } from "../../../../../src/features/command/retention-policy.ts";
import { Attempt } from "../../../../../src/features/worker/attempt/attempt.ts";
import type { SettlementOp } from "../../../../../src/features/worker/attempt/settlement.ts";
import { SettlementQueue } from "../../../../../src/features/worker/claim/settlement-queue.ts";

function setup() {
  const queue = new SettlementQueue(new RetentionPolicy({ completed: { count: 5, ms: 0 } }));
  const push = (id: string, op: SettlementOp, values: readonly string[] = []) => {
    const claimed = { id, token: 1, payload: new Uint8Array(), name: "", opts: "", lane: "", stalled: 0, deferred: 0 };
    const attempt = new Attempt(claimed as unknown as Attempt["claimed"], 0, 0);
    attempt.op = op;
    attempt.values = values;
    queue.push(attempt);
  };
  const take = () => {
    const args: string[] = [];
    queue.take(args);
    return args;
  };
  return { push, take };
}

describe("the retention policy of a TURN", () => {
  it.each<[SettlementOp, string, string[]]>([
    ["requeue", "b", []],
    ["delay", "d", ["50"]],
    ["delayUntil", "a", ["50"]],
    ["limitQueue", "l", ["50"]],
  ])("are omitted for a job that is not finished (%s)", (op, letter, values) => {
    const { push, take } = setup();
    push("a", op, values);
    expect(take()).toEqual([letter, "1", "a", "1", ...values]);
  });

  it("are sent once, before the first run of finished jobs", () => {
    const { push, take } = setup();
    push("a", "limitQueue", ["50"]);
    push("b", "complete");
    push("c", "complete");
    push("d", "kill", ["it broke"]);
    const args = take();
    expect(args.filter((arg) => arg === "t")).toHaveLength(1);
    expect(args.slice(0, 6)).toEqual(["l", "1", "a", "1", "50", "t"]);
    expect(args.slice(12)).toEqual(["c", "2", "b", "1", "c", "1", "k", "1", "d", "1", "it broke"]);
  });
});
