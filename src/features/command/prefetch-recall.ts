/**
 * Keeps prefetched jobs from starting after a pause, a drain or a new limit.
 *
 * A message cannot guarantee that for a remote worker, which may miss it or have a blocked event loop. So a prefetched
 * job may only start within a fixed window after it was requested, and a pause also waits for that window to end.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { numberReply } from "./command-reply.ts";
import type { QueueKeys } from "./queue-keys.ts";

/** The longest time from sending a claim to starting a job that it prefetched, in ms. Part of the protocol. */
export const PREFETCH_WINDOW_MS = 250;

/** Asks workers to undo their prefetched claims, without waiting for them. A failure to publish is ignored. */
export async function requestRecall(engine: Engine, keys: QueueKeys): Promise<void> {
  await engine.command(["PUBLISH", keys.control, "u"]).catch(() => undefined);
}

/** Resolves when no job that was prefetched before this call can start any more. */
export async function recallPrefetched(engine: Engine, keys: QueueKeys): Promise<void> {
  if (numberReply(await engine.command(["ZCARD", keys.active])) === 0) return;
  // Batch workers requeue their waiting jobs on this message. The pause itself holds even if it cannot be sent.
  await engine.command(["PUBLISH", keys.control, "p"]).catch(() => undefined);
  // In-process workers receive the message at once, and their clock may be a virtual one that is standing still.
  if (engine.kind === "embedded") return;
  await new Promise<void>((resolve) => void engine.ports.clock.after(PREFETCH_WINDOW_MS, resolve));
}
