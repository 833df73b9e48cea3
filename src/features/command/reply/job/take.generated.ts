/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply, listOf, numberReply } from "../../command-reply.ts";

const PREFETCH_NAMES = { "0": "denied", "1": "granted", "2": "blocked" } as const;

/** The reply of `TAKE`. */
export interface TakeReply {
  /** Always empty. */
  readonly exceptions: Reply;
  /** The ms until the head of `schedule` is due or a limit lets jobs through again, or -1 for none. */
  readonly dueMs: number;
  /** How many jobs fell due, including ends of limits. */
  readonly moved: number;
  /** The claimed jobs. */
  readonly jobs: Reply;
  /** Whether an operator has paused this worker. */
  readonly worker: Reply;
  /** The prefetch state, which you can ignore. */
  readonly prefetch: "denied" | "granted" | "blocked";
}

export function decodeTakeReply(reply: Reply | undefined): TakeReply {
  const items = listOf(reply);
  return {
    exceptions: items[0] ?? null,
    dueMs: numberReply(items[1]),
    moved: numberReply(items[2]),
    jobs: items[3] ?? null,
    worker: items[4] ?? null,
    prefetch: codeReply(items[5], PREFETCH_NAMES),
  };
}
