/** The real messages behind a group of failures, so that an operator sees what an action will reach. */

import { number, plural } from "./format.ts";

const SHOWN_MAX = 5;

/** `list` has the most frequent messages of each page of the count, and `total` is the number of jobs counted. */
export function Variants({ list, total }: { list: readonly { text: string; count: number }[]; total: number }) {
  const shown = [...Map.groupBy(list, ({ text }) => text)]
    .map(([text, pages]) => ({ text, count: pages.reduce((sum, { count }) => sum + count, 0) }))
    .sort((a, b) => b.count - a.count)
    .slice(0, SHOWN_MAX);
  const others = shown.reduce((left, { count }) => left - count, total);
  if (shown.length === 0) return null;
  return (
    <section class="card" aria-label="Errors of these jobs">
      {shown.map(({ text, count }) => (
        <p key={text} class="entry">
          <b>{number(count)} ×</b> {text}
        </p>
      ))}
      {others > 0 && (
        <p class="card-foot muted">And {plural(others, "job")} whose errors differ only in the masked parts</p>
      )}
    </section>
  );
}
