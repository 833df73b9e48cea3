/** Reads jobs for getters with plain commands, which cost a server a fraction of a script. */

import type { Bytes } from "../../protocol/bytes.ts";
import { type QueueStore, recordOf, type StoredJob } from "./queue-store.ts";

/** Returns the EchoMQ ID that a reference stands for. */
export async function resolveRef(store: QueueStore, ref: Bytes): Promise<Bytes | undefined> {
  return ref.startsWith("%") ? ((await store.command<Bytes | null>("GET", `de:${ref}`)) ?? undefined) : ref;
}

/** Reads at least the named fields of a job, or all of them. */
export function readJob(
  store: QueueStore,
  ref: Bytes,
  fields?: readonly (keyof StoredJob)[],
): Promise<StoredJob | undefined> {
  const readAtomically = () => store.job(ref, "read");
  // That call also lets timers run, which a loop that polls an in-process store depends on.
  if (store.session.engine.kind === "embedded") return readAtomically();
  const read = async () => {
    const id = await resolveRef(store, ref);
    if (id === undefined) return undefined;
    const job = await readHash(store, id, fields);
    // Another job may have taken over the alias between the two reads.
    return job ?? (await readAtomically());
  };
  return store.session.run(() => store.session.reads.run(read));
}

/** Reads a job by its EchoMQ ID. `fields` must include one that every job has. */
export async function readHash(
  store: QueueStore,
  id: Bytes,
  fields?: readonly string[],
): Promise<StoredJob | undefined> {
  const key = `job:${id}`;
  const pairs =
    fields === undefined
      ? await store.command<Bytes[]>("HGETALL", key)
      : (await store.command<(Bytes | null)[]>("HMGET", key, ...fields)).flatMap((value, at) =>
          value === null ? [] : [fields[at] ?? "", value],
        );
  return pairs.length === 0 ? undefined : { ...recordOf(pairs), id };
}
