/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, flatReply, listOf, numberReply } from "../../command-reply.ts";

/** One record of a flat list in the reply of `DUE`. */
export interface DueEntry {
  /** `cron` or `repeat`. */
  readonly set: Bytes;
  /** The scheduler's name. */
  readonly name: Bytes;
  /** The time of its occurrence. */
  readonly dueAt: Bytes;
  /** This item and the next ones are fields of its record, and empty if absent. */
  readonly everyMs: Bytes;
  readonly rev: Bytes;
  readonly rule: Bytes;
  readonly policy: Bytes;
  readonly limit: Bytes;
  readonly until: Bytes;
  readonly fired: Bytes;
}

function readDueEntry(items: readonly Reply[], at: number): DueEntry {
  return {
    set: bytesReply(items[at]),
    name: bytesReply(items[at + 1]),
    dueAt: bytesReply(items[at + 2]),
    everyMs: bytesReply(items[at + 3]),
    rev: bytesReply(items[at + 4]),
    rule: bytesReply(items[at + 5]),
    policy: bytesReply(items[at + 6]),
    limit: bytesReply(items[at + 7]),
    until: bytesReply(items[at + 8]),
    fired: bytesReply(items[at + 9]),
  };
}

export function decodeDueEntryList(reply: Reply | undefined): DueEntry[] {
  return flatReply(reply, 10, readDueEntry);
}

/** The reply of `DUE`. */
export interface DueReply {
  /** The server time in ms. */
  readonly now: number;
  /** The time of the first occurrence after it, or -1 for none. */
  readonly nextAt: number;
  /** The due schedulers, those of `cron` before those of `repeat`, each in the order of their times. */
  readonly entries: DueEntry[];
}

export function decodeDueReply(reply: Reply | undefined): DueReply {
  const items = listOf(reply);
  return {
    now: numberReply(items[0]),
    nextAt: numberReply(items[1]),
    entries: decodeDueEntryList(items[2]),
  };
}
