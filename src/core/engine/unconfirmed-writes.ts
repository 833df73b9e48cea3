/** Lets a caller keep waiting for a write that failed with `not_durable`, instead of writing a duplicate. */

import type { Reply } from "./engine.ts";

/** Resolves once the write is durable. Rejects with `not_durable` again, or another code if its server was lost. */
export type Confirmation = () => Promise<void>;

/** A write that its server has stored, but not confirmed. */
interface UnconfirmedWrite {
  readonly reply: Reply;
  readonly confirm: Confirmation;
}

/** A registered symbol, because the engine and its caller may come from different copies of this module. */
const WRITE = Symbol.for("echomq.unconfirmedWrite");

/** Records the write that `error` rejected. */
export function noteUnconfirmed(error: object, write: UnconfirmedWrite): void {
  Object.defineProperty(error, WRITE, { value: write });
}

/** Returns the write that `error` rejected; `undefined` unless its server stored it. */
export function unconfirmedWriteOf(error: unknown): UnconfirmedWrite | undefined {
  return typeof error === "object" && error !== null ? (error as { [WRITE]?: UnconfirmedWrite })[WRITE] : undefined;
}
