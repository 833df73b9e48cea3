/**
 * Makes sure that no prefetched job starts after a pause has resolved.
 *
 * A message cannot guarantee that for a remote worker, which may miss it or have a blocked event loop. Instead, a
 * prefetched job may only start within a fixed window after it was requested, and a pause waits for that window to end.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { numberReply } from "../command/command-reply.ts";
import type { QueueKeys } from "../command/queue-keys.ts";

/** The longest time from sending a claim to starting a job that it prefetched, in ms. Part of the protocol. */
export const PREFETCH_WINDOW_MS = 250;

/** Resolves when no job that was prefetched before this call can start any more. */
export async function recallPrefetched(engine: Engine, keys: QueueKeys): Promise<void> {
  if (numberReply(await engine.command(["ZCARD", keys.active])) === 0) return;
  // Batch workers requeue their waiting jobs on this message. The pause itself holds even if it cannot be sent.
  await engine.command(["PUBLISH", keys.control, "p"]).catch(() => undefined);
  // In-process workers receive the message at once, and their clock may be a virtual one that is standing still.
  if (engine.kind === "embedded") return;
  await new Promise<void>((resolve) => void engine.ports.clock.after(PREFETCH_WINDOW_MS, resolve));
}
