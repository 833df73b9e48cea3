/** The one reader of the fields in which a journal records a cancellation, and the retry that overrides it. */

import type { Bytes } from "../../../protocol/bytes.ts";
import { FIELD } from "./journal-fields.ts";

/** How far a workflow's cancellation has come. */
export interface CancelMarks {
  /** When it was first requested, and the number of the last message before that. */
  readonly place: { readonly at: number; readonly sent: number } | undefined;
  /** A worker knows of it. */
  readonly isSeen: boolean;
  /** Its reason, once a step has thrown it into the handler. */
  readonly thrownReason: Bytes | undefined;
  /** Its reason, after a retry has deleted that from the job hash, and until a run applies the retry. */
  readonly retriedReason: Bytes | undefined;
  /** That retry overrides a user's cancellation, which may have come after the job's death. */
  readonly overridesUser: boolean;
  /** The latest retry overrides the cancellations of children up to this time. A bulk retry overrides none. */
  readonly overridesChildren: number | "none";
}

/** Decodes a journal's fields, or those of them that the caller has read. */
export function cancelMarksOf({ fields }: { readonly fields: ReadonlyMap<string, Bytes> }): CancelMarks {
  const [at, sent = 0] = fields.get(FIELD.cancelAt)?.split(" ").map(Number) ?? [];
  // Earlier releases store no time, and their retries override every cancellation.
  const overrides = Number(fields.get(FIELD.overrides) ?? Number.POSITIVE_INFINITY);
  return {
    place: at === undefined ? undefined : { at, sent },
    isSeen: fields.has(FIELD.cancelSeen),
    thrownReason: fields.get(FIELD.cancelled),
    retriedReason: fields.get(FIELD.wasCancelled),
    overridesUser: fields.has(FIELD.wasWithdrawn),
    overridesChildren: overrides === 0 ? "none" : overrides,
  };
}
