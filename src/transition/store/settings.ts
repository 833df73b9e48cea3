/** The queue's settings, which are the fields of the `meta` hash (`spec/keys.json`). */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Argument, Server } from "../server.ts";
import { listenersKey, metaKey } from "./keys.ts";

/** Whether the queue is not paused. A `meta` of the wrong type raises, so a claim fails closed. */
export function isOpen(s: Server, base: Bytes): boolean {
  return !hasSetting(s, base, "paused");
}

/** @inline */
export function hasSetting(s: Server, base: Bytes, name: Bytes): boolean {
  return s.call("HEXISTS", metaKey(base), name) === 1;
}

/** @inline */
export function readSetting(s: Server, base: Bytes, name: Bytes): Bytes | false {
  return s.call("HGET", metaKey(base), name);
}

/** Returns the values of distinct settings in the same order. @inline */
export function readSettings(s: Server, base: Bytes, names: Bytes[]): (Bytes | false)[] {
  return s.call("HMGET", metaKey(base), ...names);
}

/** Returns alternating names and values. Few are set, so this costs less than naming many to {@link readSettings}. */
export function readAllSettings(s: Server, base: Bytes): Bytes[] {
  return s.call("HGETALL", metaKey(base));
}

/** `settings` alternates names and values. @inline */
export function writeSettings(s: Server, base: Bytes, settings: Argument[]): void {
  s.call("HSET", metaKey(base), ...settings);
}

/** Whether the queue has a setting or an event subscriber. One command rules out both for most queues. */
export function hasSettingsOrListeners(s: Server, base: Bytes): boolean {
  return s.call("EXISTS", metaKey(base), listenersKey(base)) > 0;
}

/** Adds to a counter in `meta`, and returns its new value. */
export function addToSetting(s: Server, base: Bytes, name: Bytes, amount: number): number {
  return s.call("HINCRBY", metaKey(base), name, amount);
}

/** Raises `WRONGTYPE` if `meta` is damaged. */
export function typeCheckSettings(s: Server, base: Bytes): void {
  s.call("HLEN", metaKey(base));
}

/** Deletes a setting, and returns whether it was set. At `maxmemory`, that allows the writes that follow. */
export function clearSetting(s: Server, base: Bytes, name: Bytes): boolean {
  return s.call("HDEL", metaKey(base), name) === 1;
}

/** @inline */
export function clearSettings(s: Server, base: Bytes, names: Bytes[]): void {
  s.call("HDEL", metaKey(base), ...names);
}
