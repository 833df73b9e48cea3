/** What `durability` requires of a server, and the check that a server can provide it. */

import type { Reply } from "../../../core/engine/engine.ts";
import { isRejectedFor } from "../../../core/engine/rejection-reason.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import type { RunCommand } from "../fence.ts";
import { infoField } from "../suitability.ts";

/** The validated `durability` option. It requires at least one replica or an fsync. */
export interface Durability {
  readonly replicas: number;
  readonly fsync: boolean;
  /** Whether claims and completions are confirmed too. */
  readonly claims: boolean;
  readonly timeoutMs: number;
}

/** The command that waits up to `waitMs` for a socket's last write to become durable. */
export function waitCommand({ replicas, fsync }: Durability, waitMs: number): Bytes[] {
  return [...(fsync ? ["WAITAOF", "1"] : ["WAIT"]), String(replicas), String(waitMs)];
}

/** Describes what is missing in a reply to {@link waitCommand}; `undefined` when the write is durable. */
export function shortfallOf({ replicas, fsync }: Durability, reply: Reply): string | undefined {
  const [local, copies] = Array.isArray(reply) ? (reply as readonly Reply[]) : [0, reply];
  if (fsync && local !== 1) return "the primary has not fsynced it (check appendfsync)";
  if (Number(copies) >= replicas) return undefined;
  return `${Number(copies)} of ${replicas} replicas ${fsync ? "fsynced" : "acknowledged"} it`;
}

/**
 * Whether the server's replies are durable already, as those of `echomq serve --fsync always` are.
 *
 * @param info the reply to `INFO server`.
 * @throws EchoMQError `unsuitable_server` for an `echomq serve` that cannot meet the requirement.
 */
export function repliesAreDurable({ replicas }: Durability, info: Reply): boolean {
  if (infoField(info, "server_name") !== "echomq") return false;
  if (replicas > 0) throw unsuitable("echomq serve has no replicas. Remove durability.replicas");
  if (infoField(info, "echomq_fsync") === "always") return true;
  throw unsuitable("start a current echomq serve with --file and --fsync always");
}

/**
 * Rejects a server that can never confirm an add, before any job is stored. Missing replicas pass: they may return.
 *
 * @throws EchoMQError `unsuitable_server` or `permission`.
 */
export async function assertCanConfirm(durability: Durability, runCommand: RunCommand): Promise<void> {
  if (repliesAreDurable(durability, await runCommand(["INFO", "server"]))) return;
  try {
    await runCommand(waitCommand({ ...durability, replicas: 0 }, 1));
  } catch (error) {
    if (!isEchoMQError(error, "refused")) throw error;
    // The address may lead to a replica for a moment during a failover.
    if (isRejectedFor(error, "replica")) return;
    const need = durability.fsync ? "fsync needs appendonly yes, on Valkey or Redis 7.2 or later" : "it needs WAIT";
    throw unsuitable(`${need} (${error.message})`);
  }
}

function unsuitable(reason: string): EchoMQError {
  return new EchoMQError("unsuitable_server", `The server cannot provide the requested durability: ${reason}.`);
}
