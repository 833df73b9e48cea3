/**
 * The marker that a folder returns in place of a value that its disk has lost.
 *
 * An error would also fail the calls that read many jobs at once, such as a claim or a snapshot. The marker passes
 * through those, and only the code that decodes this one value throws. It is a payload header, so a client that does
 * not know it refuses it as an unknown codec.
 */

import { type Bytes, textOf } from "./bytes.ts";
import { EchoMQError } from "./errors.ts";

const MARK: Bytes = "\u00ffemq\u000eechomq.damaged";
const MARK_AS_TEXT = textOf(MARK);

/** The start of the marker. Spaces fill it to the length of the lost value, because counters include that length. */
export const DAMAGED_VALUE: Bytes = `${MARK} This value was damaged on the disk.`;

/** Whether a stored value is the marker, as bytes or as text. */
export function isDamaged(stored: string | undefined): boolean {
  return stored !== undefined && (stored.startsWith(MARK) || stored.startsWith(MARK_AS_TEXT));
}

/** @throws EchoMQError `folder_damaged` if the value is the marker. `what` names the value. */
export function assertIntact(stored: string | undefined, what: string): void {
  if (!isDamaged(stored)) return;
  const advice = "Other values are not affected. Check the disk, and add the job again or restore it from a backup.";
  throw new EchoMQError("folder_damaged", `${what} was damaged on the folder's disk, and is lost. ${advice}`);
}
