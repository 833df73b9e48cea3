/**
 * What an operator decides on. A read sends facts along with what it shows, and an action sends them back.
 *
 * Facts have names, so that an action compares only those that it depends on, and a refusal can say which has changed.
 * One fingerprint of a whole job would refuse every action on a busy one.
 */

import { createHash } from "node:crypto";
import { EchoMQError } from "../../protocol/errors.ts";

/** Values by name. A missing fact equals an empty one. */
export type Facts = Readonly<Record<string, string>>;

/** Returns the sentence that says how a fact has changed. */
export type Describe = (name: string, values: { readonly was: string; readonly now: string }) => string;

const asValues: Describe = (name, { was, now }) => `${name} has changed from ${was || "none"} to ${now || "none"}.`;

/** @throws EchoMQError `state` if one of the `current` facts is not what the page has seen. */
export function assertUnchanged(seen: Facts, current: Facts, describe = asValues): void {
  for (const [name, now] of Object.entries(current)) {
    const was = seen[name] ?? "";
    if (was !== now) throw new EchoMQError("state", `${describe(name, { was, now })} Your change was not applied.`);
  }
}

/** A short stand-in for a value that only needs to be compared. */
export function digest(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("base64url").slice(0, 22);
}
