/** Runs the jobs that are due, including those that a batch or an outbox relay holds back for a short time. */

import type { WorldParts } from "./world-parts.ts";

/** How long a relay gets to send its rows. It retries every two seconds. */
const RELAY_MS_MAX = 600_000;

/** The longest `timeout` of a batch. */
const BATCH_MS_MAX = 2 ** 31;

/**
 * Moves time only for a batch below its `minSize`, or for a relay that must try again.
 *
 * @throws Error if one of them still waits at `limitAt`, or a relay for too long.
 */
export async function runDueJobs(
  { engine, time }: Pick<WorldParts, "engine" | "time">,
  limitAt?: number,
): Promise<void> {
  const { book, relays, ports } = engine;
  const endsAt = limitAt ?? ports.clock.now() + BATCH_MS_MAX;
  await time.rest();
  while (book.isGathering || relays.needsTime) {
    if (!(await time.moveUntil(() => !book.isGathering, { limitAt: endsAt })))
      throw new Error("a batch is still below its minSize, and its timeout is longer than the option within");
    const relayEndsAt = Math.min(endsAt, ports.clock.now() + RELAY_MS_MAX);
    const isSent = () => !relays.needsTime;
    if (await time.moveUntil(isSent, { limitAt: relayEndsAt })) continue;
    const [error = "Check for a backlog that stays full."] = ports.logger.messages("warn").filter(isOfRelay).slice(-1);
    throw new Error(`an OutboxRelay still has rows that it cannot send. ${error}`);
  }
}

function isOfRelay(message: string): boolean {
  return message.startsWith("Outbox relay");
}
