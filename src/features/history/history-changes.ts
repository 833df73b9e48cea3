/** An operator's changes to a queue's history: attaching it, and turning it off. */

import { invalidOption } from "../../core/support/option-check.ts";
import type { QueuePlace } from "../command/queue-keys.ts";
import { historyOf, requireHistory } from "./history.ts";
import { attachRows, hasHistory } from "./history-link.ts";
import { saveSnapshots } from "./save-snapshots.ts";
import { SnapshotCommands } from "./snapshot-commands.ts";

/** `Queue` documents it. */
export async function setHistory(place: QueuePlace, change: "attach" | "off"): Promise<void> {
  if (change === "attach") return await attachRows(place, requireHistory(place));
  if (change !== "off") throw invalidOption("The change", '"attach" or "off"', change);
  const commands = new SnapshotCommands(place.engine, place.queue);
  if (!hasHistory(await commands.status())) return;
  await commands.turnOff();
  await commands.noteGap("It was turned off.");
  const status = await commands.status();
  const history = historyOf(place.engine);
  // This is the way out when the database is gone, so a failure must not stop it.
  if (history !== undefined && status.waitingCount > 0) await saveSnapshots(place, history, { status }).catch(() => {});
  for (;;) {
    // A worker that starts now turns recording on again, and its endings stay.
    const page = (await commands.readAfter()).filter(({ sequence }) => sequence <= status.lastSequence);
    if (page.length === 0) return;
    await commands.drop(page);
  }
}

/** `obliterate` spares history, but records no endings: a job that it deleted may have been a past one, run again. */
export async function noteObliterated({ engine, queue }: QueuePlace): Promise<void> {
  const commands = new SnapshotCommands(engine, queue);
  if (hasHistory(await commands.status())) await commands.noteGap("The queue was obliterated.");
}
