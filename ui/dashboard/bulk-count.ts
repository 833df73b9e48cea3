/** Collects the jobs of a bulk action, page by page and queue by queue. Each new choice starts another count. */

import { useEffect, useState } from "preact/hooks";
import {
  type BulkChange,
  COUNTED_JOBS_MAX,
  entryOf,
  idOf,
  type ListedJob,
} from "../../src/integrations/dashboard/counted-jobs.ts";
import { type Input, type Output, read } from "./api.ts";

type Page = Output<"count">;
export type Skipped = Page["skipped"];
export type Affected = Page["affected"][number];
export type BulkChoices = Pick<Input<"count">, "messages" | "force" | "suspended">;

/** An action on the `selected` jobs, or else on every match in `queues`. */
export interface BulkRequest {
  readonly change: BulkChange;
  readonly queues: readonly string[];
  readonly filter: Omit<Input<"jobs">, "queue" | "cursor">;
  readonly selected?: readonly ListedJob[] | undefined;
}

/** The jobs that one reply has listed at one depth of their flows. */
export interface Part {
  readonly queue: string;
  readonly depth: number;
  readonly until: Page["until"];
}

/** What the replies so far add up to. */
export class Tally {
  readonly parts: Part[] = [];
  readonly skipped: Skipped = {};
  readonly consequences: Page["consequences"] = [];
  readonly variants: Page["variants"] = [];
  readonly warnings = new Set<string>();
  count = 0;
  owing = 0;
  suspended = 0;
  /** The dead and ending jobs, which a cancellation only marks. */
  marked = 0;
  /** Whether more jobs may match than an action takes. */
  isCut = false;
  /** By queue. A job that moves can come up in two pages. */
  readonly #ids = new Map<string | undefined, Set<string>>();
  readonly #affected = new Map<string, Affected>();

  /** The relatives that are not counted themselves. */
  get affected(): Affected[] {
    return [...this.#affected.values()].filter(({ id, queue }) => !this.#ids.get(queue)?.has(id));
  }

  /** With `shown`, it takes only those entries, which are the jobs as the list showed them. */
  add(queue: string, page: Page | Output<"cancelCount">, shown?: ReadonlySet<string>): void {
    const ids = this.#ids.get(queue) ?? new Set();
    this.#ids.set(queue, ids);
    const levels = new Map<number, string[]>();
    for (const [at, entry] of page.until.jobs.entries()) {
      if (ids.has(idOf(entry)) || shown?.has(entry) === false) continue;
      const depth = "depths" in page ? (page.depths[at] ?? Number.MAX_SAFE_INTEGER) : 0;
      if (!levels.has(depth)) levels.set(depth, []);
      levels.get(depth)?.push(entry);
      ids.add(idOf(entry));
      this.count += 1;
      if (depth === Number.MAX_SAFE_INTEGER) this.marked += 1;
    }
    for (const [depth, jobs] of levels) this.parts.push({ queue, depth, until: { ...page.until, jobs } });
    for (const job of page.affected) this.#affected.set(`${job.kind} ${job.id} ${job.queue}`, job);
    addSkipped(this.skipped, page.skipped);
    this.owing += page.owing;
    this.variants.push(...page.variants);
    if ("depths" in page) {
      this.isCut ||= page.isCut;
      for (const warning of page.warnings ?? []) this.warnings.add(warning);
    } else {
      this.suspended += page.suspended;
      this.consequences.push(...page.consequences);
    }
  }
}

export function addSkipped(sums: Skipped, more: Skipped = {}): Skipped {
  for (const [reason, count] of Object.entries(more) as [keyof Skipped, number][])
    sums[reason] = (sums[reason] ?? 0) + count;
  return sums;
}

export const totalOf = (skipped: Skipped) => Object.values(skipped).reduce((sum, count) => sum + count, 0);

/** The part of an input that says which jobs an action is about. */
export function scopeOf({ filter, selected }: BulkRequest, queue: string) {
  return { ...filter, queue, ids: selected?.map(({ id }) => id) };
}

/** Counts into `tally`, and yields after each request. */
export async function* countJobs(request: BulkRequest, choices: BulkChoices, tally: Tally): AsyncGenerator<void> {
  const { change, queues, selected } = request;
  const shown = selected && new Set(selected.map((job) => entryOf(job, change)));
  for (const queue of queues) {
    const scope = scopeOf(request, queue);
    let next: { cursor?: string; countedAt?: number } = {};
    do {
      if (tally.count >= COUNTED_JOBS_MAX) {
        tally.isCut = true;
        return;
      }
      const page = await (change === "cancel"
        ? read("cancelCount", { ...scope, force: choices.force })
        : read("count", { ...scope, ...choices, ...next, change }));
      tally.add(queue, page, shown);
      next = { cursor: "cursor" in page ? page.cursor : undefined, countedAt: page.until.countedAt };
      yield;
    } while (next.cursor !== undefined);
  }
  const left = (selected?.length ?? 0) - tally.count - totalOf(tally.skipped);
  const changed = left - (choices.suspended ? 0 : tally.suspended);
  if (changed > 0) addSkipped(tally.skipped, { changed });
}

/** `tally` is the last complete count, which stays on the page during the next one. */
export function useBulkCount(request: BulkRequest, choices: BulkChoices) {
  const [state, setState] = useState<{ tally?: Tally; of?: BulkChoices; soFar?: number; error?: Error }>({});
  useEffect(() => {
    let isCurrent = true;
    async function load() {
      const tally = new Tally();
      for await (const _ of countJobs(request, choices, tally)) {
        if (!isCurrent) return;
        setState((old) => ({ ...old, soFar: tally.count, error: undefined }));
      }
      if (isCurrent) setState({ tally, of: choices });
    }
    load().catch((error: Error) => isCurrent && setState((old) => ({ ...old, error })));
    return () => {
      isCurrent = false;
    };
  }, [choices]);
  return { ...state, isCounted: state.of === choices };
}
