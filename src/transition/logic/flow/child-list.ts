/**
 * A parent's `:children` hash. Each value is NUL-separated: policy, queue, optional substitute job and optional name.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { queueOf } from "./parent-links.ts";

/** Maximum children per parent. */
export const CHILDREN_MAX = 10000;

/** Replaces the policy of a detached child in `:children`. */
export const FORGOTTEN = "-";

/** Whether a child entry is detached. */
export function isForgotten(s: Server, known: Bytes | false): boolean {
  return known !== false && s.char(known, 0) === FORGOTTEN;
}

/** Encodes the child at `at`, with its substitute `job` and name `key` (each empty for none). */
export function childEntry(base: Bytes, args: Bytes[], at: number, job: Bytes, key: Bytes): Bytes {
  const queue = args[at + 1] === queueOf(base) ? "" : args[at + 1];
  const entry = `${args[at + 2]}\0${queue}`;
  if (key !== "") return `${entry}\0${job}\0${key}`;
  return job === "" ? entry : `${entry}\0${job}`;
}
