/**
 * Records children in a running job.
 *
 * After a failover that lost a claim, the next run has the same token, and would record the same keys under other IDs.
 * The server therefore checks the worker too, and a worker never gives one token to two runs.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Flows, KnownChild } from "../../flow/commands/flow-commands.ts";
import type { Attempt } from "../attempt/attempt.ts";
import { leaseLost } from "./child-reader.ts";

/** Records up to 1000 children. Throws `lease_lost` unless the attempt may go on to store them. */
export async function expectChildren(
  { flows, queue, worker }: { readonly flows: Flows; readonly queue: string; readonly worker: Bytes },
  attempt: Attempt,
  children: readonly KnownChild[],
): Promise<void> {
  if (attempt.lease.isLost) throw leaseLost();
  const reply = await flows.expect(queue, attempt.id, children, attempt.claimed.token, worker);
  if (typeof reply === "string" || attempt.lease.isLost) throw leaseLost();
}
