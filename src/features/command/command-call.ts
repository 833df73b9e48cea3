/**
 * Runs a command and returns its expected rejections as values (docs/protocol/calls.md).
 *
 * Each call lists the rejections it expects, so that none is swallowed by accident.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import { isRejectedFor } from "../../core/engine/rejection-reason.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import type { Verb } from "../../protocol/verbs.generated.ts";

/** Rejections that can be returned as values. */
export type Rejection = "gone" | "stale" | "kind" | "state" | "locked" | "rate";

/** Runs a command. Returns rejections listed in `rejections` and throws all others. */
export async function actOrRejection(
  engine: Engine,
  call: { readonly command: Verb; readonly keys: readonly Bytes[]; readonly args: readonly Bytes[] },
  rejections: readonly Rejection[],
): Promise<Reply> {
  try {
    return await engine.act(call.command, call.keys, call.args);
  } catch (error) {
    const word = rejectionOf(error);
    if (word !== undefined && rejections.includes(word)) return word;
    throw error;
  }
}

/** Classifies an error. The protocol reports `gone` as a kind of `stale`. */
function rejectionOf(error: unknown): Rejection | undefined {
  if (!isEchoMQError(error)) return undefined;
  switch (error.code) {
    case "stale":
      return isRejectedFor(error, "job_gone") ? "gone" : "stale";
    case "kind":
    case "state":
    case "locked":
    case "rate":
      return error.code;
    default:
      return undefined;
  }
}
