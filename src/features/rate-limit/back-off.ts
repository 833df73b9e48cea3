/** Reads and ends back-offs: the waits that a `RateLimitError` puts on a queue or lane. */

import type { Engine } from "../../core/engine/engine.ts";
import { spanText } from "../../core/support/duration-text.ts";
import { bytesOf, textOf } from "../../protocol/bytes.ts";
import { quote } from "../../protocol/quote.ts";
import { backoffKey, restKey, ringKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf } from "../command/command-reply.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readServerNow } from "../command/server-clock.ts";

/** A time in which a lane, or without one the whole queue, starts no job. */
export interface Cooldown {
  readonly lane: string | undefined;
  readonly ms: number;
  /** Otherwise a configured rate is used up. */
  readonly isBackOff: boolean;
}

/** How many of the longest back-offs are read if no lane is named. */
const BACK_OFFS_MAX = 5;

/** Ends the back-offs of these lanes, or else of the queue. A configured rate keeps its usage, and still applies. */
export async function liftBackOffs(engine: Engine, queue: string, lanes?: readonly string[]): Promise<void> {
  const { base } = new QueueKeys(queue);
  for (const group of lanes?.map((lane) => [bytesOf(lane)]) ?? [[]])
    await engine.act("GREVIEW", [ringKey(base), base], ["backoff", "0", ...group]);
}

/** Reads the cooldowns of the queue and of these lanes, or else of the lanes with the longest back-offs. */
export async function readCooldowns(engine: Engine, queue: string, lanes?: readonly string[]): Promise<Cooldown[]> {
  const { base } = new QueueKeys(queue);
  const names =
    lanes?.map(bytesOf) ??
    listOf(await engine.command(["ZRANGE", backoffKey(base), String(-BACK_OFFS_MAX), "-1"])).map(bytesReply);
  const now = await readServerNow(engine);
  const cooldowns: Cooldown[] = [];
  // The empty name stands for the queue.
  for (const name of new Set(["", ...names])) {
    const leftIn = async (key: string) => Number(await engine.command(["ZSCORE", key, name])) - now;
    const ms = await leftIn(restKey(base));
    if (ms > 0)
      cooldowns.push({ lane: textOf(name) || undefined, ms, isBackOff: (await leftIn(backoffKey(base))) > 0 });
  }
  return cooldowns;
}

/** Describes a back-off that still holds a resumed queue or lane. It never rejects: the resume has succeeded. */
export async function backOffNotice(engine: Engine, queue: string, lane?: string): Promise<string | undefined> {
  const cooldowns = await readCooldowns(engine, queue, lane === undefined ? [] : [lane]).catch(() => []);
  const held = cooldowns.find(({ isBackOff }) => isBackOff);
  if (held === undefined) return undefined;
  const [subject, flag] = held.lane === undefined ? ["queue", ""] : [`lane ${quote(held.lane)}`, " --lane NAME"];
  return (
    `A RateLimitError still holds the ${subject} for ${spanText(Math.max(held.ms, 1000))}. ` +
    `To end the wait, run "echomq resume QUEUE${flag} --lift-rate-limit".`
  );
}
