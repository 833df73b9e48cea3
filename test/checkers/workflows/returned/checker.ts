/**
 * Checks that a returned failure counts as thrown, but that an ordinary one runs no undo
 * (docs/guide/workflow-failures.md). It compares a program with its twin, whose function throws the value or succeeds.
 */

import { isDeepStrictEqual } from "node:util";
import type { Build } from "../../../servers/upgrade/release.ts";
import { runnerOf } from "../../runner/runner.ts";
import { generateProgram, type Program } from "./generator.ts";
import { play, type View } from "./player.ts";

const NO_REFUND = "an ordinary returned failure neither ships nor refunds";

export const { checkSeeds } = runnerOf({
  generate: generateProgram,
  async play(program, build: Build, check) {
    const [rule, expected] = await expectationOf(program, build);
    const seen = await play(program, "return", build);
    check(rule, isDeepStrictEqual(seen, expected), JSON.stringify({ expected, seen }));
    if (rule !== NO_REFUND || !blocksIfThrown(program)) return;
    const thrown = await play(program, "throw", build);
    check("nor do the attempts of a child's definition", isDeepStrictEqual(thrown, expected), JSON.stringify(thrown));
  },
});

async function expectationOf(program: Program, build: Build): Promise<[rule: string, views: View[]]> {
  const { value, place, hasUndo, ending } = program;
  if (typeof value === "number" && (value < 400 || (place === "undo" && (value === 404 || value === 410))))
    return ["this status is a success", await play(program, "succeed", build)];
  const isOrdinary = value !== "snooze" && value !== "unrecoverable";
  if (!isOrdinary || !hasUndo || place === "undo")
    return ["a returned failure acts as if thrown", await play(program, "throw", build)];
  const end: View =
    ending === "cancellation"
      ? { status: "dead", effects: "charge,refund" }
      : { status: "completed", effects: place === "handler" ? "charge" : "charge,ship" };
  return [NO_REFUND, [{ status: "alive", effects: "charge" }, end]];
}

/** Whether the attempts of the order's child are those of its definition, and errors block the order. */
function blocksIfThrown({ areAttemptsDefined, ownAttempts, ifExhausted, workerAttempts }: Program): boolean {
  const errorsBlock = ifExhausted === undefined ? workerAttempts > 1 : ifExhausted === "block";
  return areAttemptsDefined && ownAttempts !== undefined && errorsBlock;
}
