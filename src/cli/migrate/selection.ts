/** Applies the command's queue names and prefixes. */

import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { CliError } from "../cli-error.ts";

export interface Selection {
  readonly prefixes: readonly string[];
  /** Empty for all queues of the prefixes. */
  readonly names: readonly string[];
}

/** Picks from `existing`, whose names have the form `prefix:queue`. `flag` is the option that names their server. */
export function selectQueues(existing: ReadonlySet<string>, { prefixes, names }: Selection, flag: string): string[] {
  const found = new Set<string>();
  const missing = new Set(names);
  for (const prefix of prefixes) {
    for (const queue of [...existing].filter((name) => name.startsWith(`${prefix}:`))) {
      const name = queue.slice(prefix.length + 1);
      // A colon usually means that the queue belongs to a longer prefix.
      if (names.length === 0 ? !name.includes(":") : names.includes(name)) found.add(queue);
      missing.delete(name);
    }
  }
  if (found.size > 0 && missing.size === 0) return [...found].sort();
  const which = [...missing].map((name) => ` ${quote(name)}`).join(",");
  throw new EchoMQError(
    "queue_absent",
    `Found no BullMQ queue${which} with the prefix ${quote(prefixes.join(", "))}. Check --prefix and the database number in ${flag}.`,
  );
}

/** The error for a selection that has only a part of a flow. */
export function splitFlow(selected: string, other: string): CliError {
  return new CliError(
    "failed",
    `The queue ${quote(selected)} shares flows with ${quote(other)}. Name both queues, and repeat --prefix if their prefixes differ.`,
    { code: "split_flow" },
  );
}
