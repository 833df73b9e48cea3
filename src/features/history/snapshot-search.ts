/** Searches the snapshots, which have no index. An entry has the time, so only those in range are looked at. */

import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { NAME_DEFAULT, NAME_LANE_PREFIX } from "../../protocol/shared-values.ts";
import { snapshotKey } from "../../transition/store/keys.ts";
import { listOf } from "../command/command-reply.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import { decodeTags } from "../job/job-tags.ts";
import { schedulerIdOf } from "../job/stored-options.ts";
import type { DataRules, RuleSource } from "../search/implied-matches.ts";
import type { RowFilter } from "./history-listing.ts";
import type { RowPage } from "./history-tables.ts";
import { SnapshotCommands } from "./snapshot-commands.ts";
import { parseEntry, readSnapshots } from "./snapshot-reader.ts";

/** How many entries a page with an `until` lists. After a clock has gone back, any of them may be early enough. */
const LISTED_MAX = 500;

/** Looks at up to `most` snapshots next to the filter's cursor, and reads those that may match. */
export async function searchSnapshots(
  { engine, queue, rules }: QueuePlace & Pick<RuleSource, "rules">,
  filter: RowFilter,
  most: number,
): Promise<RowPage> {
  const { base } = new QueueKeys(queue);
  const { since = 0, until = Infinity, isDescending, cursor = isDescending ? Number.MAX_SAFE_INTEGER : 0 } = filter;
  // A sequence number is at least its time in µs.
  const after = `(${Math.max(since * 1000 - 1, isDescending ? 0 : cursor)}`;
  const range = isDescending ? [`(${cursor}`, after, "BYSCORE", "REV"] : [after, "+inf", "BYSCORE"];
  const [field, test] = narrowestTest(filter, rules) ?? [];
  let end: Pick<RowPage, "cursor" | "scanned"> = { cursor: undefined };

  /** One without a state has just been dropped, which `readSnapshots` must find out. */
  async function mayMatch({ sequence }: { readonly sequence: number }): Promise<boolean> {
    if (field === undefined) return true;
    const [value, state] = listOf(await engine.command(["HMGET", snapshotKey(base, String(sequence)), field, "state"]));
    return state === null || test?.((value ?? undefined) as Bytes | undefined) === true;
  }

  const { snapshots, hasMore } = await readSnapshots(engine, base, async () => {
    const entries = await new SnapshotCommands(engine, queue).listWaiting(range, until < Infinity ? LISTED_MAX : most);
    const listed = entries.map(parseEntry);
    const timely = listed.filter(({ time }) => Number(time) <= until).slice(0, most);
    end = { cursor: (timely.length < most ? listed : timely).at(-1)?.sequence, scanned: timely.length };
    const verdicts = await Promise.all(timely.map(mayMatch));
    return timely.filter((_, at) => verdicts[at]).map(({ entry }) => entry);
  });
  return { ...end, jobs: snapshots, ...(hasMore && { cursor: snapshots.at(-1)?.sequence }) };
}

/** A field that no retry changes, and a test of its value. A job's data may imply the lane or tags that it lacks. */
function narrowestTest(
  { tag, scheduler, lane, name }: RowFilter,
  { laneOf, tagsOf }: DataRules = {},
): [string, (value?: Bytes) => boolean] | undefined {
  if (tag !== undefined)
    return ["tags", (tags = "") => (tags === "" ? tagsOf !== undefined : decodeTags(tags).includes(tag))];
  if (scheduler !== undefined) return ["opts", (opts = "") => schedulerIdOf(opts) === scheduler];
  const mayMove = (group: Bytes) => laneOf !== undefined && (group === "" || group.startsWith(NAME_LANE_PREFIX));
  if (lane !== undefined) return ["group", (group = "") => textOf(group) === lane || mayMove(group)];
  return name === undefined ? undefined : ["name", (stored = NAME_DEFAULT) => textOf(stored) === name];
}
