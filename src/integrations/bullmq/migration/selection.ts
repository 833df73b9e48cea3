/** Applies the queue names and prefixes that the user has chosen. */

import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import { DEFAULT_PREFIX } from "../names.ts";

export interface Selection {
  /** Absent for BullMQ's default. */
  readonly prefixes?: readonly string[] | "all" | undefined;
  /** Each is `queue` or `prefix:queue`. Empty for all queues of the prefixes. */
  readonly names: readonly string[];
}

/** How many other queues an error names. */
const NAMED_MAX = 20;

/** `queue` has the form `prefix:queue`. */
export function isSelected(queue: string, { prefixes = [DEFAULT_PREFIX], names }: Selection): boolean {
  if (names.includes(queue)) return true;
  if (prefixes === "all") return names.length === 0 || names.some((name) => queue.endsWith(`:${name}`));
  return prefixes.some((prefix) => {
    const name = queue.slice(prefix.length + 1);
    // A colon usually means that the queue belongs to a longer prefix.
    return queue.startsWith(`${prefix}:`) && (names.length === 0 ? !name.includes(":") : names.includes(name));
  });
}

export function selectQueues(existing: Iterable<string>, selection: Selection): string[] {
  return [...existing].filter((queue) => isSelected(queue, selection)).sort();
}

/** Throws `queue_absent` unless every name, and at least one queue, is found. `flag` names the server's option. */
export function assertFound(
  found: { readonly bullmq: Iterable<string>; readonly bull?: Iterable<string> },
  selection: Selection,
  flag: string,
): void {
  const { prefixes = [DEFAULT_PREFIX], names } = selection;
  const selected = selectQueues(found.bullmq, selection);
  const missing = names.filter((name) => selectQueues(selected, { prefixes, names: [name] }).length === 0);
  if (selected.length > 0 && missing.length === 0) return;
  const which = missing.map((name) => ` ${quote(name)}`).join(",");
  const where = prefixes === "all" ? "any prefix" : `the prefix ${quote(prefixes.join(", "))}`;
  throw new EchoMQError(
    "queue_absent",
    `Found no BullMQ queue${which} with ${where}. Check --prefix and the database number in ${flag}.` +
      listed("--all-prefixes finds these queues", found.bullmq) +
      listed("These queues belong to Bull, whose data cannot be copied", found.bull ?? []),
  );
}

/** The error for a selection that has only a part of a flow. */
export function splitFlow(selected: string, other: string): EchoMQError {
  return new EchoMQError(
    "split_flow",
    `The queue ${quote(selected)} shares flows with ${quote(other)}. Select both queues.`,
  );
}

function listed(label: string, queues: Iterable<string>): string {
  const names = [...queues].sort().map((name) => quote(name));
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  return names.length === 0 ? "" : ` ${label}: ${names.slice(0, NAMED_MAX).join(", ")}${more}.`;
}
