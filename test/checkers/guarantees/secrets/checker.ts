/** Checks that encryption hides errors from the store and changes nothing else, and what HTTP callers read of them. */

import { applyRules } from "../../runner/checker.ts";
import { runnerOf } from "../../runner/runner.ts";
import type { Target } from "../../runner/target.ts";
import { FOR_CALLER, type Ledger, play } from "./player.ts";
import { generateProgram } from "./program.ts";

const FIXED_TEXTS = ["The job failed", "The job was cancelled", "The job is blocked", "An attempt failed"];

const REJECTED = /^(?:SuppressedError.*?\n {4}includes )?UnrecoverableError/s;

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
    if (REJECTED.test(lastError ?? "") && error === "The job failed")
      yield "an HTTP caller did not learn of a rejection";
  }
}

function* closingHidesNoError(_: Ledger, plain: Ledger): Iterable<string> {
  for (const { lastError = "" } of plain.replies) {
    if (lastError.startsWith("SuppressedError") && !/Failed query.*Failed rollback/s.test(lastError))
      yield `a failure to close hid an error: ${lastError}`;
  }
}

const RULES = { storeGetsNoText, keyHoldersNoticeNothing, callersReadOnlyRejections, closingHidesNoError };

/** Each program runs with and without encryption. Its situations are the errors that HTTP callers read. */
export const { checkSeeds } = runnerOf({
  generate: generateProgram,
  play: async (program, target: Target) => ({
    encrypted: await play(program, target, true),
    plain: await play(program, target, false),
  }),
  judge: (_, { encrypted, plain }) => applyRules(RULES, encrypted, plain),
  situations: (_, { encrypted }) => encrypted.replies.map(({ error }) => error),
});
