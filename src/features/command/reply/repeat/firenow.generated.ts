/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "fired", "2": "overlapping", "3": "held", "0": "not_due", "-1": "gone" } as const;

/** The reply of `FIRENOW`. */
export type FirenowReply = "fired" | "overlapping" | "held" | "not_due" | "gone";

export function decodeFirenowReply(reply: Reply | undefined): FirenowReply {
  return codeReply(reply, REPLY_NAMES);
}
