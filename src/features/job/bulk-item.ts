/** The form of an item of `addBulk`, which a queue and an outbox share. */

import { assertKnownOptions } from "../../core/support/option-check.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import type { JobOptions } from "./job-options.ts";

/** A bulk item before validation. */
export interface UncheckedItem {
  readonly name: string;
  readonly data: unknown;
  readonly opts?: JobOptions;
}

const BULK_TABLE = { owner: "an item of addBulk", known: ["name", "data", "opts"], foreign: { options: "use opts" } };

/** Checks an item's form, but not its members. Throws `invalid_option` and `unknown_option`. */
export function checkedItem(item: UncheckedItem | undefined): UncheckedItem {
  if (item === undefined) throw new EchoMQError("invalid_option", "Each addBulk item must be an object");
  assertKnownOptions(item, BULK_TABLE);
  return item;
}

/** The error of a bulk that has an invalid item. */
export function invalidItem(index: number, cause: unknown): EchoMQError {
  const message = `Item ${index} is invalid, so nothing was stored: ${causeText(cause)}`;
  return new EchoMQError("invalid_bulk", message, { cause, details: { index } });
}
