/** Waits in real time for a condition that has no signal. */

import { setTimeout as pause } from "node:timers/promises";

const DEADLINE_MS = 120_000;

/** Resolves once `probe` returns true. A string from it, or `missing`, explains a timeout. */
export async function until(
  probe: () => boolean | string | Promise<boolean | string>,
  missing: string | (() => string) = "",
): Promise<void> {
  const deadline = performance.now() + DEADLINE_MS;
  for (let found = await probe(); found !== true; found = await probe()) {
    if (performance.now() > deadline) {
      throw new Error(
        `Timed out after ${DEADLINE_MS} ms: ${found || (typeof missing === "string" ? missing : missing())}`,
      );
    }
    await pause(5);
  }
}
