/** Drains the jobs that wait for a limiter and have had no permit. */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { lineJobsKey, lineLanesKey, linesKey } from "../../transition/store/keys.ts";
import { memberPages } from "../command/id-page.ts";
import { readEach } from "../command/job-place.ts";
import { OPERATOR_BUDGET_DEFAULT } from "../command/operator-commands.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readWait } from "../permits/limiter-lines.ts";

/** What to drain. */
export interface LineDrain {
  readonly engine: Engine;
  readonly queue: string;
  /** One lane, the empty string for the jobs without one, or `undefined` for all. */
  readonly lane: Bytes | undefined;
}

interface RunningDrain extends LineDrain {
  /** Removes scheduled jobs, and returns the count. */
  readonly discard: (ids: readonly Bytes[]) => Promise<number>;
  readonly onProgress: (done: number) => void;
}

/** Returns the number of jobs removed. Their entries stay until a worker reaches them. */
export async function drainLines(drain: RunningDrain): Promise<number> {
  let drained = 0;
  for await (const page of unstartedPages(drain)) {
    drained += await drain.discard(page);
    drain.onProgress(drained);
  }
  return drained;
}

/** Yields the IDs of the jobs that wait for their first permit, including those that have started a step. */
export async function* unstartedPages({ engine, queue, lane }: LineDrain): AsyncIterable<Bytes[]> {
  const { base } = new QueueKeys(queue);
  const key = linesKey(base);
  for await (const line of membersOf(engine, key)) {
    for await (const each of lane === undefined ? membersOf(engine, lineLanesKey(base, line)) : [lane]) {
      for await (const page of pagesOf(engine, lineJobsKey(base, line, each))) {
        const waits = await readEach(page, (id) => readWait(engine, queue, id));
        const ids = page.filter((_, at) => waits[at]?.level === 0);
        if (ids.length > 0) yield ids;
      }
    }
  }
}

/** Reads a sorted set from its end, because workers take the members at its front. */
function pagesOf(engine: Engine, key: Bytes): AsyncIterable<Bytes[]> {
  return memberPages(engine, key, { limit: OPERATOR_BUDGET_DEFAULT, ascending: false });
}

/** Reads all members before the first is used, because draining changes the set. */
async function* membersOf(engine: Engine, key: Bytes): AsyncIterable<Bytes> {
  const members = new Set<Bytes>();
  for await (const page of pagesOf(engine, key)) for (const member of page) members.add(member);
  yield* members;
}
