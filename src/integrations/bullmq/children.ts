/** Reads a parent's children, and removes jobs together with their descendants. */

import { isJobId } from "../../features/deduplication/dedup-name.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { dedupNameOf, jobJsonOf } from "./job-record.ts";
import { childKeyOf } from "./names.ts";
import { GROUPS_MAX, type QueueStore, recordOf, type StoredJob } from "./queue-store.ts";

export type ChildStatus = "processed" | "unprocessed" | "ignored" | "failed";

export interface Child {
  readonly id: string;
  /** BullMQ's `prefix:queue:id`. */
  readonly key: string;
  readonly store: QueueStore;
  readonly status: ChildStatus;
  /** The result as JSON, or the error. */
  readonly value: string;
}

/** The placeholder child of a parent that is still being added. */
const UNSEALED = "JOB00000000000";

/**
 * Returns the children in the order in which they were added. Sharing `stores` by queue lets their calls be batched.
 */
export async function readChildren(
  store: QueueStore,
  ref: Bytes,
  stores = new Map<string, QueueStore>(),
): Promise<Child[]> {
  const parent = isJobId(ref) ? ref : (await store.job(ref))?.id;
  if (parent === undefined) return [];
  const read = async (side: string) => recordOf(await store.command<Bytes[]>("HGETALL", `job:${parent}:${side}`));
  const entries = await read("children");
  const ids = Object.keys(entries).sort();
  if (ids.length === 0) return [];
  const [processed, ignored, failed] = await Promise.all([read("processed"), read("unsuccessful"), read("failed")]);
  const ended = { processed, ignored, failed };
  return ids.flatMap((id): Child[] => {
    const entry = entries[id] ?? "";
    if (id === UNSEALED || entry.startsWith("-")) return [];
    const status = (["processed", "ignored", "failed"] as const).find((side) => id in ended[side]);
    const value = status === undefined ? "" : (ended[status][id] ?? "");
    const [, queue = "", standIn] = entry.split("\0");
    const home = stores.get(textOf(queue) || store.name) ?? store.other(textOf(queue));
    stores.set(home.name, home);
    // An EchoMQ worker stores the child's ID when the handler returns nothing.
    return [
      {
        id: standIn || id,
        key: childKeyOf(entry, id, store.name),
        store: home,
        status: status ?? "unprocessed",
        value: value === id ? "null" : textOf(value),
      },
    ];
  });
}

export function valuesOf(children: readonly Child[], status: ChildStatus): Record<string, string> {
  return Object.fromEntries(children.filter((child) => child.status === status).map(({ key, value }) => [key, value]));
}

/** The steps that remove a job and release its deduplication ID, even one with a time to live. */
export function removeSteps(job: StoredJob, mode: "logged" | "cascade"): Bytes[] {
  const { deduplicationId } = jobJsonOf(job, "");
  return [...(deduplicationId ? ["undedup", dedupNameOf(deduplicationId)] : []), "remove", mode];
}

/** Yields pages of children, each with its own children. */
async function* familyPages(children: readonly Child[]): AsyncGenerator<(Child & { below: Child[] })[]> {
  const stores = new Map<string, QueueStore>();
  for (let at = 0; at < children.length; at += GROUPS_MAX) {
    const page = children.slice(at, at + GROUPS_MAX);
    yield await Promise.all(
      page.map(async (child) => ({ ...child, below: await readChildren(child.store, child.id, stores) })),
    );
  }
}

export async function hasLockedDescendant(children: readonly Child[], seen = new Set<string>()): Promise<boolean> {
  const open = children.filter(({ status, id }) => status === "unprocessed" && !seen.has(id));
  for (const { id } of open) seen.add(id);
  for await (const page of familyPages(open)) {
    const outcomes = await Promise.all(page.map(({ store, id }) => store.edit(id, "idle")));
    if (outcomes.some(([verdict]) => verdict === "locked")) return true;
    const next = page.flatMap(({ below }) => below);
    if (await hasLockedDescendant(next, seen)) return true;
  }
  return false;
}

/** Works from the top down, so that no parent starts because its children are gone. Skips locked jobs. */
export async function removeChildren(children: readonly Child[], onlyUnprocessed: boolean): Promise<void> {
  for await (const page of familyPages(children.filter(({ status }) => !onlyUnprocessed || status === "unprocessed"))) {
    const removals = page.map(async ({ store, id, below }) => {
      const job = await store.job(id);
      if (job === undefined || (onlyUnprocessed && (job.state === "dead" || job.state === "completed"))) return [];
      const [verdict] = await store.edit(id, "idle", ...removeSteps(job, "logged"));
      return verdict === "ok" ? below : [];
    });
    await removeChildren((await Promise.all(removals)).flat(), onlyUnprocessed);
  }
}

/**
 * Makes a parent in another queue wait again for a job that is about to rerun. The server does it for the same queue.
 */
export async function reopenRemoteParent(store: QueueStore, job: StoredJob): Promise<void> {
  if (job.parent === undefined || job.parent_queue === undefined) return;
  await store.deliverSignals();
  await store.other(textOf(job.parent_queue)).edit(job.parent, "signal", job.parent_as ?? job.id, "reopened", "");
}
