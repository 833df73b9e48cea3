/**
 * Names of jobs. A name is a deduplication ID, an alias (a custom job ID) or a receipt, and `de:<name>` holds the ID of
 * the job that owns it. name-release.ts frees the names of a job that ends.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { dueIn } from "../logic/bound.ts";
import type { Server } from "../server.ts";
import { deduplicationKey } from "./keys.ts";

/** Returns the ID of the job that owns a name, or `false`. That job may be gone. */
export function nameOwner(s: Server, base: Bytes, name: Bytes): Bytes | false {
  return s.call("GET", deduplicationKey(base, name));
}

export function isNameTaken(s: Server, base: Bytes, name: Bytes): boolean {
  return s.call("EXISTS", deduplicationKey(base, name)) === 1;
}

/** Returns the ms until a name expires: -1 for never, -2 if it is free. */
export function nameTtl(s: Server, base: Bytes, name: Bytes): number {
  return s.call("PTTL", deduplicationKey(base, name));
}

export function assignName(s: Server, base: Bytes, name: Bytes, id: Bytes): void {
  s.call("SET", deduplicationKey(base, name), id);
}

/** Gives a job a name that expires after `ms`. */
export function assignNameFor(s: Server, base: Bytes, name: Bytes, id: Bytes, ms: number): void {
  s.call("SET", deduplicationKey(base, name), id, "PXAT", dueIn(s, ms));
}

/** Lets a name expire `ms` from now. */
export function extendName(s: Server, base: Bytes, name: Bytes, ms: number): void {
  s.call("PEXPIREAT", deduplicationKey(base, name), dueIn(s, ms));
}

export function freeName(s: Server, base: Bytes, name: Bytes): void {
  s.call("DEL", deduplicationKey(base, name));
}

/**
 * Returns a name's key if it points to this job, otherwise an empty string. May raise `WRONGTYPE`, so call before
 * writing.
 */
export function heldDedup(s: Server, base: Bytes, dedup: Bytes | false, id: Bytes): Bytes {
  if (dedup === false || dedup === "") return "";
  const key = deduplicationKey(base, dedup);
  return s.call("GET", key) === id ? key : "";
}
