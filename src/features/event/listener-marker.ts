/**
 * Maintains the `listeners` key, without which a queue emits no events.
 *
 * Events are emitted for {@link LISTENERS_MS} after `renew` resolves. Listeners share the key: those that want results
 * store a deadline in it, and others only extend its TTL. It expires on its own after a crash.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { isRejectedFor } from "../../core/engine/rejection-reason.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readServerNow } from "../command/server-clock.ts";

/** The marker's TTL. */
export const LISTENERS_MS = 30_000;

/** The renewal interval in ms. The marker survives two failed renewals. */
export const LISTENERS_HEARTBEAT_MS = 10_000;

/** Replaces `PEXPIRE GT` on Redis 6.2. */
const EXTEND_SCRIPT = "if redis.call('PTTL', KEYS[1]) >= 0 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end";

/** Maintains the marker for one subscriber. */
export class ListenerMarker {
  readonly #engine: Engine;
  readonly #keys: QueueKeys;
  readonly #wantsResults: boolean;

  constructor(engine: Engine, queue: string, wantsResults: boolean) {
    this.#engine = engine;
    this.#keys = new QueueKeys(queue);
    this.#wantsResults = wantsResults;
  }

  /** Extends the marker by {@link LISTENERS_MS}. Throws server errors. */
  async renew(): Promise<void> {
    const { listeners } = this.#keys;
    const expiry = ["PX", String(LISTENERS_MS)];
    if (this.#wantsResults) {
      const until = (await readServerNow(this.#engine)) + LISTENERS_MS;
      // Do not add a TTL to the permanent marker of event storage.
      const isPresent = await this.#engine.command(["SET", listeners, String(until), "XX", "KEEPTTL"]);
      if (isPresent === null) await this.#engine.command(["SET", listeners, String(until), ...expiry]);
      else await this.#extend();
      return;
    }
    // Do not overwrite the value: another subscriber may have requested results.
    try {
      if ((await this.#engine.command(["SET", listeners, "0", ...expiry, "NX"])) !== null) return;
    } catch (error) {
      // A full server refuses every `SET`, but still extends a key that exists.
      if (!isEchoMQError(error, "out_of_memory")) throw error;
      // A subscriber that wants results cannot renew their deadline, and would get events that seem to have none.
      if ((await this.#engine.command(["GET", listeners]).catch(() => null)) !== "0") throw error;
    }
    await this.#extend();
  }

  /** Extends the TTL, unless the marker is permanent. */
  async #extend(): Promise<void> {
    const args = [this.#keys.listeners, String(LISTENERS_MS)];
    try {
      await this.#engine.command(["PEXPIRE", ...args, "GT"]);
    } catch (error) {
      if (!lacksExpiryOptions(error)) throw error;
      await this.#engine.command(["EVAL", EXTEND_SCRIPT, "1", ...args]);
    }
  }
}

/** Whether the server rejected the option `GT` of `PEXPIRE`, which Redis has only since 7.0. */
function lacksExpiryOptions(error: unknown): boolean {
  return isEchoMQError(error, "refused") && isRejectedFor(error, "wrong_arity");
}
