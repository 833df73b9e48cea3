/** Reads who holds a limiter's permits and who waits for them. */

import type { Engine } from "../../core/engine/engine.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { NAME_BYTES_MAX } from "../../protocol/shared-values.ts";
import { PERMIT_KEY } from "../../transition/positions.generated.ts";
import { bytesReply, listOf } from "../command/command-reply.ts";
import { decodePstatusReply } from "../command/reply/limiter/pstatus.generated.ts";
import { limiterKeys, lineOf } from "../permits/limiter-keys.ts";
import type { LimiterHost } from "./limiter-host.ts";

/** The state of a limiter, or of one key's copy. */
export interface LimiterStatus {
  /** The permits in use. Only a limiter with `concurrency` tracks them. */
  readonly held: number;
  /** The jobs that hold up to 100 of them. */
  readonly holders: readonly { readonly queue: string; readonly jobId: string }[];
  /** The jobs that wait for a permit, in queues or inside their handlers. */
  readonly waiting: number;
  /**
   * The waiting jobs of each queue, as its workers last reported them. A removed job counts until its turn comes, and a
   * queue without a worker is not listed.
   */
  readonly queues: readonly { readonly name: string; readonly waiting: number }[];
  /** How long a pause from `pauseFor` still lasts; 0 if there is none. */
  readonly pausedMs: number;
  /** The units that are left of each rate limit, in the order of the option `rate`. */
  readonly remaining: readonly number[];
}

const HOLDERS_MAX = 100;

/** Names a permit after its holder. A very long queue name is cut off. */
export function permitName(id: string, host: LimiterHost | undefined): Bytes {
  return host === undefined ? id : bytesOf(`${id} ${host.jobId} ${host.queue}`).slice(0, NAME_BYTES_MAX);
}

/** `remaining` has one figure for each limit in `rates`. */
export async function readLimiterStatus(
  engine: Engine,
  name: string,
  key: string | undefined,
  rates: readonly Bytes[] = [],
): Promise<LimiterStatus> {
  const keys = limiterKeys(lineOf(name, key));
  const reply = decodePstatusReply(await engine.act("PSTATUS", keys, rates));
  const { held, inPlace, pausedMs, remaining } = reply;
  const queues = reply.queues.flatMap(({ name: queue, waiting }) =>
    waiting > 0 ? { name: textOf(queue), waiting } : [],
  );
  // Expired permits sort first.
  const last = ["ZRANGE", keys[PERMIT_KEY.permits] ?? "", String(-Math.min(held, HOLDERS_MAX)), "-1"];
  const holders = (held === 0 ? [] : listOf(await engine.command(last))).flatMap((permit) => {
    const [, jobId, ...queue] = textOf(bytesReply(permit)).split(" ");
    return jobId === undefined ? [] : { queue: queue.join(" "), jobId };
  });
  const waiting = queues.reduce((sum, queue) => sum + queue.waiting, inPlace);
  return { held, holders, waiting, queues, pausedMs, remaining };
}
