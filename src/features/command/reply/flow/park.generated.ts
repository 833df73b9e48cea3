/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply } from "../../command-reply.ts";

const REPLY_NAMES = { "1": "parked", "0": "open", dead: "dead" } as const;

/** The reply of `PARK`. */
export type ParkReply = "parked" | "open" | "dead";

export function decodeParkReply(reply: Reply | undefined): ParkReply {
  return codeReply(reply, REPLY_NAMES);
}
