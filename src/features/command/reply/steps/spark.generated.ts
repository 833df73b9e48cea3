/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";

/** The reply of `SPARK`. */
export type SparkReply = boolean;

export function decodeSparkReply(reply: Reply | undefined): SparkReply {
  return reply === 1;
}
