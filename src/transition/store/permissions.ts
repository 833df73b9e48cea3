/**
 * Checks ACL permissions before a command's first write.
 *
 * The server checks each call inside a script as it comes, and does not roll back the earlier ones. A producer may
 * write a job's hash but not move the job, so its cancellation would leave a mark on a workflow that it cannot resume.
 * Each function checks what tells the documented users apart (docs/operate/access.md), and only calls that follow.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Server } from "../server.ts";
import { isRecording } from "./history/history-state.ts";
import {
  activeKey,
  dependenciesKey,
  haltsKey,
  laneLimitsKey,
  pastStateKey,
  pausedLanesKey,
  pendingKey,
  scheduleKey,
  sentKey,
  stepsKey,
  ttlKey,
} from "./keys.ts";

/** For resuming a suspended job. */
export function demandResume(s: Server, base: Bytes): void {
  s.demand("ZREM", scheduleKey(base));
}

/** For ending a job in place of its worker. */
export function demandKill(s: Server, base: Bytes): void {
  s.demand("ZREM", activeKey(base));
}

export function demandTtlChange(s: Server, base: Bytes): void {
  s.demand("ZREM", ttlKey(base));
}

/** For giving a stored job new data and options. */
export function demandRewrite(s: Server, base: Bytes, row: Bytes): void {
  s.demand("HDEL", row);
  demandTtlChange(s, base);
}

export function demandDeletion(s: Server, base: Bytes, row: Bytes): void {
  s.demand("ZREM", pendingKey(base));
  s.demand("DEL", row);
}

/** For a job's first message. */
export function demandJournal(s: Server, row: Bytes): void {
  s.demand("DEL", stepsKey(row));
  s.demand("SET", dependenciesKey(row));
}

/** For passing the unread messages of a job, and their keys, to a new job. */
export function demandMailboxMove(s: Server, row: Bytes): void {
  s.demand("RENAME", stepsKey(row));
  s.demand("RENAME", sentKey(row));
}

export function demandLaneLimit(s: Server, base: Bytes): void {
  s.demand("HSET", laneLimitsKey(base));
}

export function demandLanePause(s: Server, base: Bytes): void {
  s.demand("SADD", pausedLanesKey(base));
}

export function demandHalt(s: Server, base: Bytes): void {
  s.demand("PEXPIRE", haltsKey(base));
}

export function demandScheduler(s: Server, record: Bytes): void {
  s.demand("HSET", record);
}

/** For ending jobs, if the queue records lasting history. A user with the permission does not pay for finding out. */
export function demandSnapshots(s: Server, base: Bytes): void {
  if (!s.permits("COPY", pastStateKey(base)) && isRecording(s, base)) s.demand("COPY", pastStateKey(base));
}

export function demandStaging(s: Server, stage: Bytes): void {
  s.demand("PEXPIRE", stage);
}

/** For making staged keys those of a job. */
export function demandAdoption(s: Server, row: Bytes): void {
  s.demand("RENAME", row);
}
