/** Deletes keys that a client has found by scanning, and that the command declares. */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Server } from "../server.ts";
import { deleteKeys } from "./bulk.ts";

/** Deletes keys and returns how many existed. Memory is freed in the background. */
export function purgeKeys(s: Server, keys: Bytes[]): number {
  return deleteKeys(s, "UNLINK", keys);
}

/** Whether a key has a type, such as `hash`. */
export function hasType(s: Server, key: Bytes, type: Bytes): boolean {
  return s.holds(key) === type;
}

/** Deletes a key that is unknown or has the wrong type. Returns whether it existed. */
export function deleteStrayKey(s: Server, key: Bytes): boolean {
  return s.call("DEL", key) === 1;
}
