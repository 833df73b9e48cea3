/** Detects BullMQ's workers, including idle ones. After a copy, they would run the originals as well. */

import { isRejectedCommand } from "../../../core/engine/connection-errors.ts";
import type { Engine } from "../../../core/engine/engine.ts";
import { type Bytes, bytesOf } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import type { SourceQueue } from "./source-queue.ts";

/** The clients of the source's database. */
interface Clients {
  /** Their names, without a worker's own name. */
  readonly names: Set<Bytes>;
  /** Whether one without a name waits with `BZPOPMIN`, as an idle worker of any queue does. */
  readonly hasUnnamedWorker: boolean;
}

/** Resolves to `undefined` if the server does not list its clients. */
async function readClients(engine: Engine): Promise<Clients | undefined> {
  const names = new Set<Bytes>();
  let hasUnnamedWorker = false;
  try {
    for (const send of (await engine.primaries?.()) ?? []) {
      const [own, all] = await Promise.all([send(["CLIENT", "INFO"]), send(["CLIENT", "LIST"])]);
      for (const [, name = "", db, command] of String(all).matchAll(/ name=(\S*) .*?\bdb=(\d+) .*? cmd=(\S+)/g)) {
        if (!String(own).includes(` db=${db} `)) continue;
        names.add(name.replace(/:w:.*/, ""));
        hasUnnamedWorker ||= name === "" && command === "bzpopmin";
      }
    }
    return { names, hasUnnamedWorker };
  } catch (error) {
    if (isRejectedCommand(error)) return undefined;
    throw error;
  }
}

/**
 * Throws `jobs_active` if a queue has a worker or a locked job.
 *
 * A worker normally names its connection after its queue. On a cluster, most releases of BullMQ 5 do not, and some
 * servers do not list their clients. The other sign of a worker is the key `stalled-check`, but that outlasts a closed
 * worker by up to its `stalledInterval`. So the key counts if an unnamed worker is connected, or if names cannot be
 * trusted and the caller can wait for the key to expire.
 */
export async function assertNoWorkers(
  engine: Engine,
  sources: readonly SourceQueue[],
  { canWait }: { canWait: boolean },
): Promise<void> {
  const clients = await readClients(engine);
  const mayLackNames = clients === undefined || engine.isCluster === true;
  const usesStalledCheck = clients?.hasUnnamedWorker === true || (mayLackNames && canWait);
  for (const source of sources) {
    await source.assertIdle();
    const isNamed = clients?.names.has(bytesOf(source.name).replace(/[^:]*$/, (queue) => btoa(queue))) === true;
    if (!isNamed && !(usesStalledCheck && (await source.hasAny("stalled-check")))) continue;
    const advice = isNamed ? "" : " If it has just stopped, wait for its stalledInterval (30 seconds by default).";
    throw new EchoMQError(
      "jobs_active",
      `The queue ${quote(source.name)} still has a worker on BullMQ's own keys. Stop the old version first.${advice}`,
    );
  }
}
