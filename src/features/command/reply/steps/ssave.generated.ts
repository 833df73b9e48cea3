/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../../command-reply.ts";

/** The reply of `SSAVE`. */
export interface SsaveReply {
  /** The server time in ms, or 0 with `holder`. */
  readonly now: number;
  /** The reason if the job is cancelled, otherwise nil. */
  readonly cancelReason: Bytes | undefined;
  /** With `holder`, or if the last change is `unread` with an empty value: the number of buffered messages. */
  readonly unread: number | undefined;
}

export function decodeSsaveReply(reply: Reply | undefined): SsaveReply {
  const items = listOf(reply);
  return {
    now: numberReply(items[0]),
    cancelReason: items[1] === null ? undefined : bytesReply(items[1]),
    unread: items[2] === undefined ? undefined : numberReply(items[2]),
  };
}
