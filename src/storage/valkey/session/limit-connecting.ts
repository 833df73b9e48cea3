/** Replaces the library's `connectTimeout`, which after a stall destroys a socket that has connected in time. */

import type { Clock } from "../../../core/engine/ports.ts";
import { timeoutAfter } from "../../../core/support/timeout-after.ts";
import { canStall } from "../../../core/support/timer-time.ts";
import type { LibraryClient } from "../client-types.ts";

/** Call it right before the client connects. */
export function limitConnecting(client: LibraryClient, clock: Clock): void {
  const options: { connectTimeout?: number } = client.options;
  const { connectTimeout: ms = 0 } = options;
  if (ms === 0 || !canStall(clock)) return;
  options.connectTimeout = 0;
  const expire = () => client.stream?.destroy(Object.assign(new Error("connect ETIMEDOUT"), { code: "ETIMEDOUT" }));
  const timer = timeoutAfter(clock, ms, expire, { background: true });
  client.on("connect", () => timer.cancel());
  client.on("end", () => timer.cancel());
}
