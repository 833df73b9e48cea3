/**
 * `WPAUSE`: pauses or resumes one worker of the queue.
 *
 * The flag is stored in its `workers` entry. Deletes before writing, so that it works at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkWpause } from "../check/operator/wpause.generated.ts";
import { WPAUSE_ARG, WPAUSE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { WPAUSE_GONE, WPAUSE_OK, WPAUSE_UNCHANGED } from "../spec-names.generated.ts";
import { notifyWorkers } from "../store/events/events.ts";
import { isPausedEntry, pausedEntry, readWorkerEntry, replaceWorkerEntry } from "../store/workers.ts";

/** Keys: workers, base. Arguments: worker, on or off. Returns 1, 0 if unchanged, or -1 for an unknown worker. */
export function wpause(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkWpause(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[WPAUSE_KEY.base];
  const worker = args[WPAUSE_ARG.worker];
  const entry = readWorkerEntry(s, base, worker);
  if (entry === false || entry.slice(0, 1) !== "{") return WPAUSE_GONE;
  const isPaused = args[WPAUSE_ARG.paused] === "on";
  if (isPausedEntry(entry) === isPaused) return WPAUSE_UNCHANGED;
  notifyWorkers(s, base, "w", worker);
  replaceWorkerEntry(s, base, worker, pausedEntry(entry, isPaused));
  return WPAUSE_OK;
}
