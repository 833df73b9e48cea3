/** Words the library's advice on a filter that a bulk action cannot serve with the command line's flags. */

import { FILTER_ADVICE, type FilterAdvice } from "../../features/search/unserved-filters.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { CliError } from "../cli-error.ts";
import { shellWord } from "../terminal/printable.ts";

/** Rethrows an error of `echomq search`, as a `CliError` if it has such advice. */
export function withFilterAdvice(error: unknown, queue: string): never {
  if (!isEchoMQError(error, "invalid_option") || error.details["advice"] === undefined) throw error;
  const advice = error.details["advice"] as FilterAdvice;
  const texts: Record<FilterAdvice, string> = {
    retry: "To retry dead jobs, use --retry with the same filter",
    resume: "To try them again now, use --promote with the same filter",
    promote: "To run them now, use --promote, with --suspended if it may end sleeps, and the same filter",
    send: `To end a wait for a message, run \`echomq send ${shellWord(queue)} <id> <name>\` for each job that matches the filter`,
    cleanUp: `To repeat a failed clean-up, run \`echomq retry ${shellWord(queue)} <id> --clean-up\` for each job`,
    suspended: "To include them, add --suspended",
    search: "To list its matches, search with only the filter",
  };
  const message = error.message.replace(FILTER_ADVICE[advice], () => texts[advice]);
  throw new CliError("usage", message, { cause: error, code: error.code });
}

/** Says that a retry has left out the blocked workflow `id`. `remedy` is what resumes it. */
export function blockedText(id: string, remedy: string): string {
  return `blocked workflows such as ${id} are not dead, so they were not retried. To resume them, ${remedy}`;
}
