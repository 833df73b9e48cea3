/**
 * Keeps a missing value from widening a bulk action. To a search, `{ lane: tenant }` without a tenant means every lane.
 */

import type { Logger } from "../../core/engine/ports.ts";
import { quote } from "../../protocol/quote.ts";
import { badOption } from "../admin/list-key.ts";
import { CONDITIONS, type JobFilter, TEXT_CONDITIONS } from "./job-filter.ts";

/** The conditions for which a missing value is an error. Any other gets a warning. */
const REJECTED = {
  cancelJobs: ["state", ...CONDITIONS],
  removeJobs: TEXT_CONDITIONS,
  retryJobs: [],
  promoteJobs: [],
} as const;

/** A method that changes the jobs that match a filter. */
export type BulkAction = keyof typeof REJECTED;

const ADVICE = "give it a value, or leave it out";

/** Throws `invalid_option` if one of the named conditions is present, but `undefined` or empty. */
export function assertValues<Filter extends object>(filter: Filter, names: readonly (keyof Filter & string)[]): void {
  const name = names.find((each) => lacksValue(filter, each));
  if (name !== undefined) throw badOption(name, filter[name], `could select jobs that you did not mean: ${ADVICE}`);
}

/** Rejects or logs the conditions of a valid filter that are present, but `undefined` or empty. */
export function checkValues(action: BulkAction, filter: JobFilter, logger: Logger): void {
  assertValues(filter, REJECTED[action]);
  warnOfMissing(action, filter, CONDITIONS, logger);
}

/** Logs the named conditions that are present, but `undefined` or empty. */
export function warnOfMissing<Filter extends object>(
  action: string,
  filter: Filter,
  names: readonly (keyof Filter & string)[],
  logger: Logger,
): void {
  for (const option of names.filter((name) => lacksValue(filter, name))) {
    const problem = `${option} ${quote(filter[option])} could select jobs that you did not mean`;
    logger.warn(`${action}: ${problem}: ${ADVICE}`, { option });
  }
}

function lacksValue<Filter extends object>(filter: Filter, name: keyof Filter): boolean {
  return name in filter && (filter[name] === undefined || filter[name] === "");
}
