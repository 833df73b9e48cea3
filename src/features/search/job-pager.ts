/**
 * Makes a loop over pages of jobs end, and yield each job once.
 *
 * A job that is added meanwhile can sort before the end of its set, so the loop must tell new jobs from old ones. An ID
 * from before the start is old. A later one proves nothing, because IDs can run ahead of the clock, and a virtual clock
 * stands still. So at the first such ID the loop reads ahead once, and from then on takes only those that it found.
 */

import { type PagesFrom, tooManyItems } from "../../core/support/paged.ts";
import { idTime, isValidId } from "../../protocol/id.ts";
import type { RegistrySource } from "../admin/worker-registry.ts";
import { readServerNow } from "../command/server-clock.ts";
import { SetEnds } from "../command/set-ends.ts";
import { IdSet } from "./id-set.ts";

/** The most IDs that a loop remembers. They take up to 56 bytes each, outside the heap. */
const LOOP_JOBS_MAX = 16_000_000;

type Listed = string | { readonly id: string };

/** Returns the parts of a pager of jobs. `read` must stay within the ends that it gets. */
export function jobPager<Options, Page>(
  source: RegistrySource,
  read: (options: Options, ends?: SetEnds) => Promise<Page>,
) {
  return {
    read,
    loop: <Job extends Listed>(pagesFrom: PagesFrom<Options, Page, Job>) => loop(source, read, pagesFrom),
  };
}

async function* loop<Options, Page, Job extends Listed>(
  { engine, keys }: RegistrySource,
  read: (options: Options, ends: SetEnds) => Promise<Page>,
  pagesFrom: PagesFrom<Options, Page, Job>,
): AsyncGenerator<Job, void> {
  const startedAt = await readServerNow(engine);
  const mayBeNew = (id: string) => isValidId(id) && idTime(id).getTime() >= startedAt;
  const ends = new SetEnds();
  const readWithin = (options: Options) => read(options, ends);
  const seen = new IdSet();
  let found: IdSet | undefined;
  for await (const { items, next } of pagesFrom({}, readWithin)) {
    if (found === undefined && items.some((job) => mayBeNew(idOf(job))))
      found = await collect(items, next === undefined ? [] : pagesFrom(next, readWithin), mayBeNew);
    for (const job of items) {
      const id = idOf(job);
      if (mayBeNew(id) && found?.has(id) !== true) continue;
      if (isValidId(id) && !remember(seen, id)) continue;
      yield job;
      // While the body ran, renewals may have moved active jobs past that end.
      ends.forget(keys.active);
    }
  }
}

/** Returns the wanted IDs of one page and of the later ones. */
async function collect(
  jobs: readonly Listed[],
  later: AsyncIterable<{ readonly items: readonly Listed[] }> | [],
  isWanted: (id: string) => boolean,
): Promise<IdSet> {
  const ids = new IdSet();
  const take = (page: readonly Listed[]) => {
    for (const id of page.map(idOf).filter(isWanted)) remember(ids, id);
  };
  take(jobs);
  for await (const { items } of later) take(items);
  return ids;
}

function idOf(job: Listed): string {
  return typeof job === "string" ? job : job.id;
}

/** Returns whether the ID is new to the set. */
function remember(ids: IdSet, id: string): boolean {
  if (ids.size >= LOOP_JOBS_MAX) throw tooManyItems(LOOP_JOBS_MAX);
  return ids.add(id);
}
