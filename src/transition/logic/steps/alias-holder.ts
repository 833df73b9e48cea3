/**
 * Keeps the jobs that `SSTART` has added under one alias from running together.
 *
 * A retried job takes the alias back, or waits for its holder. Unread messages go with the alias.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { hasField, readField } from "../../store/job.ts";
import { jobKey } from "../../store/keys.ts";
import { assignName, nameOwner } from "../../store/names.ts";
import { isUnfinished } from "../deduplication/successor.ts";
import { passMessages, readLeftByDead } from "./unread-messages.ts";

/** Returns the unfinished job that has an alias, or an empty string. */
export function holderOf(s: Server, base: Bytes, alias: Bytes | false): Bytes {
  const owner = alias === false ? false : nameOwner(s, base, alias);
  return owner !== false && isUnfinished(s, base, owner) ? owner : "";
}

/** Gives a retried job its alias back. Returns the job that it must follow instead, or an empty string. @cold */
export function reclaimAlias(s: Server, base: Bytes, id: Bytes): Bytes {
  const row = jobKey(base, id);
  const alias = hasField(s, row, "first_payload") ? readField(s, row, "alias") : false;
  if (alias === false) return "";
  const owner = nameOwner(s, base, alias);
  if (owner !== false && owner !== id) {
    if (isUnfinished(s, base, owner)) return owner;
    const left = readLeftByDead(s, jobKey(base, owner));
    if (left !== false) passMessages(s, jobKey(base, owner), row, left);
  }
  assignName(s, base, alias, id);
  return "";
}
