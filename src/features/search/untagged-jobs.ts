/** Lists the jobs that may lack the tags of their definition: from their index, or else by a walk of the queue. */

import { isValidId } from "../../protocol/id.ts";
import { laneKey } from "../../transition/store/keys.ts";
import { listKey } from "../admin/list-key.ts";
import { memberPages } from "../command/id-page.ts";
import { readEach, readFields } from "../command/job-place.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import type { ListedState } from "../command/state-names.ts";
import { IdSet } from "./id-set.ts";
import type { ImpliedMatches } from "./implied-matches.ts";
import type { ScanSource } from "./job-selector.ts";
import { NO_TAG, tagPages } from "./tag-pages.ts";
import { hasUntaggedIndex } from "./untagged-index.ts";

/** The order in which jobs move. The sets that they can return to are listed again at the end. */
const WALK: readonly ListedState[] = [
  "awaiting_children",
  "scheduled",
  "pending",
  "active",
  "dead",
  "completed",
  "awaiting_children",
  "scheduled",
  "pending",
  "active",
];

/** How many jobs a caller without rules looks at. */
const UNRULED_JOBS_MAX = 1000;

/** Yields the IDs of the jobs in `states` that have no tags, and maybe others. A thorough `implied` gets all jobs. */
export async function* untaggedPages(
  source: ScanSource,
  states: readonly ListedState[],
  implied: ImpliedMatches,
): AsyncGenerator<string[]> {
  const { engine, queue: queueName, rules } = source;
  const { isThorough } = implied;
  const hasRule = rules?.tagsOf !== undefined;
  const isIndexed = !isThorough && (await hasUntaggedIndex(source, hasRule));
  const pages = isIndexed ? tagPages(engine, new QueueKeys(queueName).base, NO_TAG) : walk(source, states, implied);
  let count = 0;
  for await (const ids of pages) {
    count += ids.length;
    if (count > UNRULED_JOBS_MAX && !isThorough && !hasRule) {
      implied.hasStoppedEarly = true;
      return;
    }
    const isKnown = isThorough || isIndexed;
    const fields = isKnown ? [] : await readEach(ids, (id) => readFields(engine, { id, queueName }, "tags"));
    yield ids.filter((_, at) => fields[at]?.[0] === undefined);
  }
}

async function* walk(
  place: QueuePlace,
  states: readonly ListedState[],
  implied: ImpliedMatches,
): AsyncGenerator<string[]> {
  const seen = new IdSet();
  for (const state of states.length === 1 ? states : WALK.filter((each) => states.includes(each)))
    for await (const page of statePages(place, state, implied))
      yield page.filter((id) => isValidId(id) && seen.add(id));
}

async function* statePages(
  { engine, queue }: QueuePlace,
  state: ListedState,
  implied: ImpliedMatches,
): AsyncGenerator<string[]> {
  const keys = new QueueKeys(queue);
  yield* memberPages(engine, listKey(keys, state, undefined));
  if (state !== "pending") return;
  for await (const lanes of implied.lanePages()) {
    // Most lanes are short, so their first pages are read together.
    const walks = lanes.map((lane) => memberPages(engine, laneKey(keys.base, lane)));
    const firsts = await readEach(walks, (walk) => walk.next());
    yield firsts.flatMap((first) => (first.done ? [] : first.value));
    for (const walk of walks) yield* walk;
  }
}
