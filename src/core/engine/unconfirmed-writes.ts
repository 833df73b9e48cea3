/** Lets a caller keep waiting for a write that failed with `not_durable`, instead of writing a duplicate. */

/** Resolves once the write is durable. Rejects with `not_durable` again, or another code if its server was lost. */
export type Confirmation = () => Promise<void>;

const CONFIRMATIONS = new WeakMap<object, Confirmation>();

/** Records how to wait for the write that `error` rejected. */
export function noteUnconfirmed(error: object, confirm: Confirmation): void {
  CONFIRMATIONS.set(error, confirm);
}

/** Returns the confirmation of the write that `error` rejected; `undefined` unless its server stored it. */
export function confirmationOf(error: unknown): Confirmation | undefined {
  return typeof error === "object" && error !== null ? CONFIRMATIONS.get(error) : undefined;
}
