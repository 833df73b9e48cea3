/** Lists the jobs that may lack the tags of their definition. No index has them, so this walks the queue. */

import { isValidId } from "../../protocol/id.ts";
import { laneKey } from "../../transition/store/keys.ts";
import { listKey } from "../admin/list-key.ts";
import { memberPages } from "../command/id-page.ts";
import { readEach, readFields } from "../command/job-place.ts";
import { laneNameSnapshot } from "../command/lane-names.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import type { ListedState } from "../command/state-names.ts";
import { IdSet } from "./id-set.ts";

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

/** Yields the IDs of the jobs in `states` that have no tags, or for a thorough caller of all. */
export async function* untaggedPages(
  place: QueuePlace,
  states: readonly ListedState[],
  { isThorough }: { readonly isThorough: boolean },
): AsyncGenerator<string[]> {
  const { engine, queue: queueName } = place;
  const seen = new IdSet();
  for (const state of WALK.filter((each) => states.includes(each))) {
    for await (const page of statePages(place, state)) {
      const ids = page.filter((id) => isValidId(id) && seen.add(id));
      const fields = isThorough ? [] : await readEach(ids, (id) => readFields(engine, { id, queueName }, "tags"));
      yield ids.filter((_, at) => fields[at]?.[0] === undefined);
    }
  }
}

async function* statePages({ engine, queue }: QueuePlace, state: ListedState): AsyncGenerator<string[]> {
  const keys = new QueueKeys(queue);
  yield* memberPages(engine, listKey(keys, state, undefined));
  if (state !== "pending") return;
  for await (const lanes of laneNameSnapshot(engine, keys)) {
    // Most lanes are short, so their first pages are read together.
    const walks = lanes.map((lane) => memberPages(engine, laneKey(keys.base, lane)));
    const firsts = await readEach(walks, (walk) => walk.next());
    yield firsts.flatMap((first) => (first.done ? [] : first.value));
    for (const walk of walks) yield* walk;
  }
}
