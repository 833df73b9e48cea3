/**
 * Parses the `RESULT` reply (spec/job/result.json).
 */

import type { Reply } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { bytesReply, listOf, unexpected } from "./command-reply.ts";

/**
 * A job's outcome. `too-large`: completed, but its result exceeded 1 MiB and was not kept. `absent`: neither the job
 * nor an outcome exists.
 */
export type Outcome =
  | { readonly kind: "completed"; readonly result: Bytes | undefined }
  | { readonly kind: "too-large" }
  | { readonly kind: "dead"; readonly error: Bytes }
  | { readonly kind: "absent" };

/** Parses a `RESULT` reply. Returns `undefined` for an unfinished job. */
export function outcomeOf(reply: Reply): Outcome | undefined {
  const parts = listOf(reply);
  const state = bytesReply(parts[0]);
  const outcome = bytesReply(parts[1]);
  switch (outcome.slice(0, 1)) {
    case "":
      return state === "absent" ? { kind: "absent" } : undefined;
    case "c":
      return { kind: "completed", result: undefined };
    case "r":
      return { kind: "completed", result: outcome.slice(1) };
    case "l":
      return { kind: "too-large" };
    case "k":
      return { kind: "dead", error: outcome.slice(1) };
    default:
      throw unexpected(reply);
  }
}
