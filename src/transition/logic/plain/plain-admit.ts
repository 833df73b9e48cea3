/**
 * The fast path of `ADMIT`: one run of new jobs with at most a name, options and a waiting caller, on a queue
 * without settings.
 *
 * Like the fast path of `TURN`, it gives up before its first write if anything is unusual.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { areDistinct } from "../bulk.ts";
import { writePlainRow } from "../enqueue/admit-jobs.ts";
import { isPlainShape } from "../enqueue/admit-rows.ts";
import { eventField, publishEvent } from "../event/event.ts";
import { isJobId } from "../row.ts";

/** Maximum jobs that fit in one command. */
const JOBS_MAX = 250;

/** Adds the validated rows in `args`. Returns `false` without any effect if they need the general path. */
export function plainAdmit(s: Server, base: Bytes, pending: Bytes, args: Bytes[]): boolean {
  const shape = args[0];
  const width = 2 + shape.length;
  const isAwaited = shape === "nor" || shape === "or";
  const count = s.num(args[1]);
  if (!(isAwaited || isPlainShape(shape)) || count > JOBS_MAX || args.length !== 2 + count * width) return false;
  const call = s.call;
  const ids: Bytes[] = [""];
  const rows: Bytes[] = [""];
  const members: Bytes[] = ["0", ""];
  for (let i = 0; i < count; i += 1) {
    const id = args[2 + i * width];
    if (!isJobId(id)) return false;
    ids[i] = id;
    rows[i] = `${base}job:${id}`;
    members[i * 2] = "0";
    members[i * 2 + 1] = id;
  }
  // `EXISTS` counts a repeated key each time.
  const listeners = `${base}listeners`;
  const found = call("EXISTS", `${base}meta`, `${base}rest`, listeners, listeners, listeners);
  if ((found !== 0 && found !== 3) || call("EXISTS", ...rows) > 0 || !areDistinct(ids)) return false;
  const hasName = shape.indexOf("n") === 0;
  const optionsAt = shape.indexOf("o");
  if (found > 0) {
    for (let i = 0; i < count; i += 1) {
      const name = hasName ? eventField(s, "name", args[4 + i * width]) : "";
      publishEvent(s, base, "added", ids[i], `,"state":"pending"${name}`);
    }
  }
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
  const wake = `${base}wake`;
  if (call("EXISTS", wake) === 0) call("LPUSH", wake, "1");
  return true;
}
