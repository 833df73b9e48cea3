/**
 * The shortcuts of `ADMIT`, which give up before their first write if anything is unusual.
 *
 * This file adds one run of new jobs with at most a name, options and a waiting caller, on a queue without settings.
 * single-admit.ts adds one job that uses further features.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { jobKey, listenersKey, wakeKey } from "../../store/keys.ts";
import { areDistinct } from "../bulk.ts";
import { countSettings, OTHER_KEY_COUNT } from "../claim/blocked.generated.ts";
import { writePlainRow } from "../enqueue/admit-jobs.ts";
import { isPlainShape } from "../enqueue/admit-rows.ts";
import { eventField, publishEvent } from "../event/event.ts";
import { isJobId } from "../row.ts";
import { admitSingle } from "./single-admit.ts";

/** Maximum jobs that fit in one command. */
const JOBS_MAX = 250;

/** @cold */
function publishAdded(s: Server, base: Bytes, args: Bytes[], width: number, hasName: boolean): void {
  for (let at = 2; at < args.length; at += width) {
    const name = hasName ? eventField(s, "name", args[at + 2]) : "";
    publishEvent(s, base, "added", args[at], `,"state":"pending"${name}`);
  }
}

/** Adds the validated rows in `args`. Returns `false` without any effect if they need the general path. */
export function plainAdmit(s: Server, base: Bytes, pending: Bytes, args: Bytes[]): boolean {
  const shape = args[0];
  const width = 2 + shape.length;
  const isAwaited = shape === "nor" || shape === "or";
  const count = s.num(args[1]);
  const isPlain = isAwaited || isPlainShape(shape);
  if (count > (isPlain ? JOBS_MAX : 1) || args.length !== 2 + count * width) return false;
  const call = s.call;
  const found = countSettings(s, base, listenersKey(base));
  const hasSettings = found !== 0 && found !== OTHER_KEY_COUNT;
  if (hasSettings || !isPlain) return count === 1 && admitSingle(s, base, args, hasSettings, found >= OTHER_KEY_COUNT);
  const ids: Bytes[] = [""];
  const rows: Bytes[] = [""];
  const members: Bytes[] = ["0", ""];
  for (let i = 0; i < count; i += 1) {
    const id = args[2 + i * width];
    if (!isJobId(id)) return false;
    ids[i] = id;
    rows[i] = jobKey(base, id);
    members[i * 2] = "0";
    members[i * 2 + 1] = id;
  }
  if (call("EXISTS", ...rows) > 0 || !areDistinct(ids)) return false;
  const hasName = shape.indexOf("n") === 0;
  const optionsAt = shape.indexOf("o");
  if (found > 0) publishAdded(s, base, args, width, hasName);
  call("ZADD", pending, ...members);
  for (let i = 0; i < count; i += 1) {
    const at = 2 + i * width;
    writePlainRow(
      s,
      rows[i],
      args[at + 1],
      hasName ? args[at + 2] : "",
      optionsAt >= 0 ? args[at + 2 + optionsAt] : "",
    );
    if (isAwaited) call("HSET", rows[i], "wait", s.now() + s.num(args[at + width - 1]), "waiters", "1");
  }
  const wake = wakeKey(base);
  if (call("EXISTS", wake) === 0) call("LPUSH", wake, "1");
  return true;
}
