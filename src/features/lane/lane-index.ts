/** Reads the lane index, which makes counting and listing independent of the number of lanes. */

import type { Engine } from "../../core/engine/engine.ts";
import { isSharedMode } from "../../core/engine/shared-mode.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { bytesReply, listOf, numberReply } from "../command/command-reply.ts";
import type { QueueKeys } from "../command/queue-keys.ts";

/** Calls before giving up on an index that keeps being deleted. They cover about a million lanes. */
const CALLS_MAX = 20_000;

/**
 * Returns the number of jobs in lanes, after building the index if necessary. Returns `undefined` if this connection
 * cannot keep an index, so that the caller reads the lanes themselves.
 */
export async function refreshLaneIndex(engine: Engine, { base }: QueueKeys): Promise<number | undefined> {
  if (isSharedMode(engine)) return undefined;
  let passesBefore: number | undefined;
  try {
    for (let calls = 0; calls < CALLS_MAX; calls++) {
      const reply = listOf(await engine.act("GINDEX", [`${base}ring`, base], []));
      const [total, ready, passes = 0] = reply.map((part) => numberReply(part));
      passesBefore ??= passes;
      // Another reader may have finished the pass and already started the next one.
      if (ready === 1 || passes > passesBefore) return total;
    }
  } catch (error) {
    // A read-only connection, a full server and an old `echomq serve` reject the write but can still be read.
    if (!isEchoMQError(error) || engine.state !== "ready") throw error;
  }
  return undefined;
}

/** Returns the next non-empty lanes in byte order, or `undefined` if the index has been deleted. */
export async function indexedLanesAfter(
  engine: Engine,
  { base }: QueueKeys,
  lane: Bytes,
  limit: number,
): Promise<Bytes[] | undefined> {
  const key = `${base}gindex:names`;
  const [names, size] = await Promise.all([
    engine.command(["ZRANGE", key, `(${lane}`, "+", "BYLEX", "LIMIT", "0", String(limit)]),
    engine.command(["ZCARD", key]),
  ]);
  return numberReply(size) === 0 ? undefined : listOf(names).map((name) => bytesReply(name));
}
