/**
 * Runs a command and returns its expected rejections as values (docs/protocol/calls.md).
 *
 * Each call lists the rejections it expects, so that none is swallowed by accident.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import type { Verb } from "../../protocol/verbs.generated.ts";

/** Rejections that can be returned as values. */
export type Rejection = "gone" | "stale" | "kind" | "state" | "locked" | "rate";

/** Runs a command. Returns rejections listed in `refusals` and throws all others. */
export async function actOrRejection(
  engine: Engine,
  call: { readonly verb: Verb; readonly keys: readonly Bytes[]; readonly args: readonly Bytes[] },
  refusals: readonly Rejection[],
): Promise<Reply> {
  try {
    return await engine.act(call.verb, call.keys, call.args);
  } catch (error) {
    const word = refusalOf(error);
    if (word !== undefined && refusals.includes(word)) return word;
    throw error;
  }
}

/** Classifies an error. The protocol reports `gone` as a kind of `stale`. */
function refusalOf(error: unknown): Rejection | undefined {
  if (!isEchoMQError(error)) return undefined;
  switch (error.code) {
    case "stale":
      return error.message.startsWith("EMQSTALE job gone") ? "gone" : "stale";
    case "kind":
    case "state":
    case "locked":
    case "rate":
      return error.code;
    default:
      return undefined;
  }
}
