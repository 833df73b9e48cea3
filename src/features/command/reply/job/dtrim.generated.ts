/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { listOf, numberReply } from "../../command-reply.ts";

/** The reply of `DTRIM`. */
export interface DtrimReply {
  /** The number of jobs that this call has deleted, or has spared so that the next one starts behind them. */
  readonly checked: number;
  /** Always 0. */
  readonly reserved: number;
}

export function decodeDtrimReply(reply: Reply | undefined): DtrimReply {
  const items = listOf(reply);
  return {
    checked: numberReply(items[0]),
    reserved: numberReply(items[1]),
  };
}
