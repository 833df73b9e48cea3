/** Asks one sentinel for the primary, and for the epoch that says how recent its knowledge is. */

import type { Reply } from "../../../core/engine/engine.ts";
import { bytesOf } from "../../../protocol/bytes.ts";
import type { Address } from "../cluster/address.ts";
import type { RunCommand } from "../fence.ts";

/** What one sentinel says. */
export interface SentinelAnswer {
  readonly primary: Address;
  /** Its `config-epoch`, which each failover raises. It is `NaN` if the sentinel refuses to tell. */
  readonly epoch: number;
  /** Whether it leads a failover, and has yet to see the promotion. It names the old primary until then. */
  readonly isPromoting?: boolean;
}

/** The values of `failover-state` between the election of a leader and the promotion. */
const PROMOTING = new Set<Reply | undefined>(["select_slave", "send_slaveof_noone", "wait_promotion"]);

/**
 * Resolves to `undefined` if the sentinel knows no such primary.
 *
 * During a failover, `SENTINEL MASTER` has the new epoch beside the old address, so the address comes from a second
 * command. That one is sent last, so that a failover between the two cannot give a former primary the newest epoch.
 */
export async function askSentinel(
  runCommand: RunCommand,
  name: string,
  onEpochRefused: (error: unknown) => void = () => {},
): Promise<SentinelAnswer | undefined> {
  const [fields, address] = await Promise.all([
    runCommand(["SENTINEL", "MASTER", bytesOf(name)]).catch(onEpochRefused),
    runCommand(["SENTINEL", "GET-MASTER-ADDR-BY-NAME", bytesOf(name)]),
  ]);
  const primary = addressOf(address);
  const list = Array.isArray(fields) ? (fields as readonly Reply[]) : [];
  const field = (wanted: string) => list.find((_, at) => at % 2 === 1 && list[at - 1] === wanted);
  const epoch = Number(field("config-epoch"));
  return primary && { primary, epoch, isPromoting: PROMOTING.has(field("failover-state")) };
}

/** Reads a host and a port from the start of a list. */
export function addressOf(reply: Reply): Address | undefined {
  if (!Array.isArray(reply)) return undefined;
  const [host, port] = reply as readonly Reply[];
  return typeof host === "string" && Number.isInteger(Number(port)) ? { host, port: Number(port) } : undefined;
}
