/** Splits a queue's scheduled jobs by what they wait for. */

import { useRead } from "../api.ts";
import { number, WAIT_KINDS, type WaitKind } from "../format.ts";
import { hrefWith, useView } from "../route.ts";

/** Counting reads each job. */
const POLL_MS = 10_000;

const LABELS = { ...WAIT_KINDS, blocked: "Blocked" };

/** The parameters that select every kind. */
export const ANY_WAIT = { waitKind: undefined, blocked: undefined };

/** A kind without jobs has no tab, and there are no tabs while every job is only delayed. */
export function WaitTabs({ queue }: { queue: string }) {
  const counts = useRead("waitCounts", { queue }, POLL_MS).data;
  const { waitKind, blocked } = useView().params;
  const current = blocked ? "blocked" : waitKind;
  if (counts === undefined) return null;
  const kinds = (Object.keys(LABELS) as (WaitKind | "blocked")[]).filter(
    (kind) => counts[kind] > 0 || counts.isPartial || kind === current,
  );
  if (current === undefined && kinds.every((kind) => kind === "delay")) return null;
  return (
    <nav class="tabs wait-tabs" aria-label="Kind of wait">
      <a class="tab" href={hrefWith(ANY_WAIT)} aria-current={current === undefined}>
        All
      </a>
      {kinds.map((kind) => (
        <a
          key={kind}
          class="tab"
          href={hrefWith({ ...ANY_WAIT, ...(kind === "blocked" ? { blocked: "only" } : { waitKind: kind }) })}
          aria-current={kind === current}
        >
          {LABELS[kind]}{" "}
          {counts[kind] > 0 && (
            <span class={kind === "blocked" ? "badge bad" : "badge"}>
              {number(counts[kind])}
              {counts.isPartial && "+"}
            </span>
          )}
        </a>
      ))}
    </nav>
  );
}
