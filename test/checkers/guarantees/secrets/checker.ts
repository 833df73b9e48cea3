/** Checks that encryption hides errors from the store and changes nothing else, and what HTTP callers read of them. */

import type { Target } from "../target.ts";
import { generateProgram } from "./program.ts";
import { FOR_CALLER, type Ledger, runProgram } from "./runner.ts";

const FIXED_TEXTS = ["The job failed", "The job was cancelled", "The job is blocked", "An attempt failed"];

function* storeGetsNoText(encrypted: Ledger): Iterable<string> {
  for (const call of encrypted.sent) yield `the store got an unencrypted text: ${call}`;
}

function* keyHoldersNoticeNothing(encrypted: Ledger, plain: Ledger): Iterable<string> {
  for (const text of encrypted.seen) if (!plain.seen.includes(text)) yield `only with encryption: ${text}`;
  for (const text of plain.seen) if (!encrypted.seen.includes(text)) yield `only without encryption: ${text}`;
}

function* callersReadOnlyRejections(encrypted: Ledger, plain: Ledger): Iterable<string> {
  for (const { error, lastError } of [...encrypted.replies, ...plain.replies]) {
    if (error !== undefined && error !== FOR_CALLER && !FIXED_TEXTS.includes(error))
      yield `an HTTP caller read: ${error}`;
    if (lastError?.startsWith("UnrecoverableError") && error === "The job failed")
      yield "an HTTP caller did not learn of a rejection";
  }
}

const RULES = [storeGetsNoText, keyHoldersNoticeNothing, callersReadOnlyRejections];

/** Runs each program with and without encryption. Returns what HTTP callers read, or throws a report of a failure. */
export async function checkSecrets(target: Target, seeds: Iterable<number>): Promise<Set<string | undefined>> {
  const replies = new Set<string | undefined>();
  for (const seed of seeds) {
    const program = generateProgram(seed);
    const [encrypted, plain] = [await runProgram(program, target, true), await runProgram(program, target, false)];
    const violations = RULES.flatMap((rule) => [...rule(encrypted, plain)]);
    if (violations.length > 0) throw new Error([...new Set(violations), JSON.stringify(program)].join("\n"));
    for (const { error } of encrypted.replies) replies.add(error);
  }
  return replies;
}
