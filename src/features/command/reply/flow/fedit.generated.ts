/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import { codeReply, listOf } from "../../command-reply.ts";

const OUTCOME_NAMES = { "-1": "gone", "0": "wrong_state", "1": "ok", "2": "has_children", "3": "full" } as const;

/** The part `retry` of the reply of `FEDIT`. */
export type FeditRetry = ("gone" | "wrong_state" | "ok" | "has_children" | "full")[];

export function decodeFeditRetry(reply: Reply | undefined): FeditRetry {
  return listOf(reply).map((item) => codeReply(item, OUTCOME_NAMES));
}

/** The part `link` of the reply of `FEDIT`. */
export type FeditLink = boolean;

export function decodeFeditLink(reply: Reply | undefined): FeditLink {
  return reply === 1;
}

/** The part `resume` of the reply of `FEDIT`. */
export type FeditResume = boolean;

export function decodeFeditResume(reply: Reply | undefined): FeditResume {
  return reply === 1;
}

/** The part `lane` of the reply of `FEDIT`. */
export type FeditLane = boolean;

export function decodeFeditLane(reply: Reply | undefined): FeditLane {
  return reply === 1;
}
