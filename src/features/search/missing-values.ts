/**
 * Keeps a missing value from widening a bulk action. To a search, `{ lane: tenant }` without a tenant means every lane.
 */

import type { Logger } from "../../core/engine/ports.ts";
import { assertKnownOptions, assertLane, type OptionTable } from "../../core/support/option-check.ts";
import { quote } from "../../protocol/quote.ts";
import { badOption } from "../admin/list-key.ts";
import { CONDITIONS, TEXT_CONDITIONS } from "./job-filter.ts";

/** What selects jobs by a name or a text: in a filter, or in the same call of another library. */
const SELECTORS = [...TEXT_CONDITIONS, "jobId", "data", "group", "tags", "filter"];

/** Every name that can narrow a call. */
const NARROWING = [...new Set([...SELECTORS, ...CONDITIONS, "olderThan", "grace", "age"])];

/** Some calls only warn of the other names, because released programs may pass them without a value. */
const TAGS = ["tag", "tags"];

/** The names for which a missing value is an error. Any other gets a warning. */
const REJECTED = {
  cancelJobs: ["state", ...NARROWING],
  sendToJobs: ["state", ...NARROWING],
  removeJobs: SELECTORS,
  clean: SELECTORS,
  drain: SELECTORS,
  obliterate: SELECTORS,
  retryJobs: TAGS,
  retryDead: TAGS,
  promoteJobs: TAGS,
} as const;

/** A method that changes many jobs. */
type BulkAction = keyof typeof REJECTED;

const PROBLEM = "could select jobs that you did not mean: give it a value, or leave it out";

/** Throws `invalid_option` if one of the named conditions is present, but `undefined` or empty. */
export function assertValues(filter: object, names: readonly string[]): void {
  const name = names.find((each) => lacksValue(filter, each));
  if (name === undefined) return;
  const value: unknown = Reflect.get(filter, name);
  if (name === "lane" && value !== undefined) assertLane(value);
  throw badOption(name, value, PROBLEM);
}

/** Rejects or logs the conditions that are present, but `undefined` or empty. */
export function checkValues(action: BulkAction, filter: object, logger: Logger): void {
  assertValues(filter, REJECTED[action]);
  for (const option of NARROWING.filter((name) => lacksValue(filter, name)))
    logger.warn(`${action}: ${option} ${quote(Reflect.get(filter, option))} ${PROBLEM}`, { option });
}

/** Checks an action's options. A condition that it does not take would otherwise pass just when it has no value. */
export function checkOptions(
  options: object,
  logger: Logger,
  table: OptionTable & { readonly owner: BulkAction },
): void {
  assertKnownOptions(options, table);
  checkValues(table.owner, options ?? {}, logger);
}

function lacksValue(filter: object, name: string): boolean {
  const value: unknown = Reflect.get(filter, name);
  return name in filter && (value === undefined || value === null || value === "");
}
