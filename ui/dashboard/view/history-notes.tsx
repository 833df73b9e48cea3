/** What the live views and their dialogs say about history. None of it needs the database. */

import { useRead } from "../api.ts";
import { href, useView } from "../route.ts";

const LINKS_MAX = 10;

/** The queues that have history, of all or of one, and those whose history this dashboard reads. */
export function useHistories(queue?: string): { all: string[]; shown: string[] } | undefined {
  const { data } = useRead("histories", { queue }, 0);
  return data && { all: data.queues, shown: data.isShown ? data.queues : [] };
}

/** Says that a view leaves out history, and links to the same search there. */
export function MemoryNote({ queue }: { queue?: string }) {
  const { lane, tag, name, since, until } = useView().params;
  const queues = useHistories(queue)?.shown ?? [];
  if (queues.length === 0) return null;
  return (
    <p class="row muted" role="note">
      This page shows only the jobs in memory. {queue === undefined && "Search the history of"}
      {queues.slice(0, LINKS_MAX).map((each) => (
        <a key={each} class="link clip" href={href("history", { queue: each, lane, tag, name, since, until })}>
          {queue === undefined ? each : "Search history"}
        </a>
      ))}
      {queues.length > LINKS_MAX && "and others"}
    </p>
  );
}

/** For a dialog that deletes jobs. `otherwise` is what holds for a queue without history. */
export function HistoryKeeps({ queue, otherwise }: { queue: string; otherwise?: string }) {
  const count = useHistories(queue)?.all.length;
  if (count === undefined) return null;
  if (count === 0) return otherwise === undefined ? null : <p class="full muted">{otherwise}</p>;
  return (
    <p class="full muted">
      This erases nothing from history, which keeps payloads, steps and logs until their age limit. To erase those, use{" "}
      <code>echomq erase-history</code>.
    </p>
  );
}
