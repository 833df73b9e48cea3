/**
 * Lists the jobs that may lack the tags of their definition. No index has them, so this walks the queue.
 *
 * An application may cancel by tag for every event, and cannot afford a walk each time. So once a queue object has
 * found a long queue fully tagged, its cancellations rely on the index for a while. Removals never do.
 */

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

/** The jobs of a queue that is short enough to walk at every call, and all that a caller without rules looks at. */
const SHORT_QUEUE_JOBS = 1000;

/** How long a queue object relies on the index. */
const TRUST_MS = 60_000;

const trustedUntil = new WeakMap<ScanSource, number>();

/** Yields the IDs of the jobs in `states` that have no tags, or of all if `implied` is thorough. Test each page. */
export async function* untaggedPages(
  source: ScanSource,
  states: readonly ListedState[],
  implied: ImpliedMatches,
): AsyncGenerator<string[]> {
  const { engine, queue: queueName, rules } = source;
  const { clock } = engine.ports;
  const { isThorough } = implied;
  // Cancellations have these states. A walk of fewer proves too little, and one of more must not be skipped.
  const mayTrust = !isThorough && WALK.every((state) => states.includes(state) === (state !== "completed"));
  if (mayTrust && clock.now() < (trustedUntil.get(source) ?? 0)) return;
  // Other calls need not join in while this one checks again.
  if (mayTrust && trustedUntil.has(source)) trustedUntil.set(source, clock.now() + TRUST_MS);
  const seen = new IdSet();
  let count = 0;
  for (const state of states.length === 1 ? states : WALK.filter((each) => states.includes(each))) {
    for await (const page of statePages(source, state, implied)) {
      const ids = page.filter((id) => isValidId(id) && seen.add(id));
      count += ids.length;
      if (count > SHORT_QUEUE_JOBS && !isThorough && rules?.tagsOf === undefined) {
        implied.hasStoppedEarly = true;
        return;
      }
      const fields = isThorough ? [] : await readEach(ids, (id) => readFields(engine, { id, queueName }, "tags"));
      yield ids.filter((_, at) => fields[at]?.[0] === undefined);
    }
  }
  if (implied.hasMetUntagged || implied.uncheckedCount > 0 || count <= SHORT_QUEUE_JOBS) trustedUntil.delete(source);
  else if (mayTrust) trustedUntil.set(source, clock.now() + TRUST_MS);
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
