/** Removes the messages that a folder's disk has lost, so that they do not fail each successor of their job too. */

import type { Bytes } from "../../../protocol/bytes.ts";
import { isDamaged } from "../../../protocol/damaged-value.ts";
import { FIELD, type JournalField, PREFIX } from "./journal-fields.ts";
import type { StepCommands } from "./step-commands.ts";

/** Call it with the job's lease, just before the job dies. */
export async function dropDamagedMessages(commands: StepCommands, token: number, worker: Bytes): Promise<void> {
  for (const field of await commands.listFields()) {
    if (!field.startsWith(PREFIX.message)) continue;
    const [message, writes = "0"] = await commands.readFields([field, FIELD.writes]);
    if (!isDamaged(message)) continue;
    await commands.save(token, worker, { number: Number(writes) + 1, changes: [[field as JournalField, ""]] });
  }
}
