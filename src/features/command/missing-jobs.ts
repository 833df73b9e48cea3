/** Tells which of many jobs are not in memory. */

import { numberReply } from "./command-reply.ts";
import { readEach } from "./job-place.ts";
import { QueueKeys, type QueuePlace } from "./queue-keys.ts";

/** Jobs per command. */
const PAGE = 200;

/** Returns those of the IDs that no job has. It reads single jobs only in a page that has both kinds. */
export async function missingAmong({ engine, queue }: QueuePlace, ids: readonly string[]): Promise<string[]> {
  const keys = new QueueKeys(queue);
  const count = async (some: readonly string[]) =>
    numberReply(await engine.command(["EXISTS", ...some.map((id) => keys.row(id))]));
  const missing: string[] = [];
  for (let from = 0; from < ids.length; from += PAGE) {
    const page = ids.slice(from, from + PAGE);
    const existing = await count(page);
    if (existing === page.length) continue;
    const each = existing === 0 ? [] : await readEach(page, (id) => count([id]));
    missing.push(...page.filter((_, at) => !each[at]));
  }
  return missing;
}
