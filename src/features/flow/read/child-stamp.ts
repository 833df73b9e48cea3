/** What a parent records after a child's key, so that a rerun can tell whether it still wants that child. */

import type { Bytes } from "../../../protocol/bytes.ts";

export interface ChildStamp {
  /** The fencing token of the run that added the child, or 0 if that is unknown. */
  readonly addedBy: number;
  /**
   * `aside`: it is dead, and counts as ignored until the rerun's handler asks for it. `replaced`: its successor is due,
   * whatever the data is by now.
   */
  readonly fate: "" | "aside" | "replaced";
  /** The token of a rerun that needed this workflow undone, and must not go on if it completes instead; or 0. */
  readonly heldBy: number;
  /** Of its data, or empty if that is unknown. */
  readonly digest: Bytes;
}

/** That of a child from `children.add`, a flow or an earlier release. */
export const NO_STAMP: ChildStamp = { addedBy: 0, fate: "", heldBy: 0, digest: "" };

/** Whether a child is from before the rerun that began with this token. None is if that is 0. */
export function predates(
  { stamp = NO_STAMP }: { readonly stamp?: ChildStamp | undefined },
  rerunToken: number,
): boolean {
  return stamp.addedBy < rerunToken;
}

export function decodeStamp(stored: Bytes): ChildStamp {
  const [addedBy, fate, heldBy, digest = ""] = stored.split(" ");
  const known = fate === "aside" || fate === "replaced" ? fate : "";
  return { addedBy: Number(addedBy) || 0, fate: known, heldBy: Number(heldBy) || 0, digest };
}

/** The end of a child's entry: its encoded key, and its stamp if it has one. */
export function stampedKey(key: Bytes, stamp: ChildStamp | undefined): Bytes {
  return stamp === undefined ? key : `${key}\0${stamp.addedBy} ${stamp.fate} ${stamp.heldBy || ""} ${stamp.digest}`;
}
