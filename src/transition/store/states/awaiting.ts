/** The `awaiting` set: the parents that wait for their children, by the time at which they began to wait. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Argument, Server } from "../../server.ts";
import { awaitingKey } from "../keys.ts";

/** Raises `WRONGTYPE` if the set is damaged. */
export function typeCheckAwaiting(s: Server, base: Bytes): void {
  s.call("ZCARD", awaitingKey(base));
}

export function addToAwaiting(s: Server, base: Bytes, id: Bytes, since: Argument): void {
  s.call("ZADD", awaitingKey(base), since, id);
}

export function removeFromAwaiting(s: Server, base: Bytes, id: Bytes): void {
  s.call("ZREM", awaitingKey(base), id);
}
