/** Names what a rollback does to the schedulers and limits that BullMQ has. It writes nothing. */

import { type Bytes, textOf } from "../../../../protocol/bytes.ts";
import { SETTINGS } from "../settings.ts";
import type { Observer } from "../survey.ts";
import type { BackendQueue } from "./backend-queue.ts";
import { isSchedulerReplaced } from "./write-schedulers.ts";

export async function noteReplacements(queue: BackendQueue, { onNote }: Observer): Promise<void> {
  const { source, store, marker } = queue;
  if (marker?.stage === "copying") return;
  for await (const page of source.sorted("repeat")) {
    const notes = page.map(async ([key]) => {
      const subject = { queue: source.name, kind: "scheduler", id: textOf(key) } as const;
      if (await isSchedulerReplaced(queue, subject.id))
        onNote?.({ ...subject, reason: "EchoMQ's version replaces BullMQ's" });
      else if (marker === undefined) onNote?.({ ...subject, reason: "BullMQ's version stays" });
    });
    await Promise.all(notes);
  }
  const meta = await source.hash("meta");
  for (const { from, to } of SETTINGS.filter((setting) => setting.from in meta)) {
    const value = await store.command<Bytes | null>("HGET", "meta", to);
    if (value === meta[from] || (value === null && marker === undefined)) continue;
    onNote?.({
      queue: source.name,
      kind: "setting",
      id: from,
      reason: `it changes from ${meta[from]} to ${value ?? "none"}`,
    });
  }
}
