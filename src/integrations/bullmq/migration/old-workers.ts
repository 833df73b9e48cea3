/** Detects BullMQ's workers, including idle ones. After a copy, they would run the originals as well. */

import type { Engine } from "../../../core/engine/engine.ts";
import { type Bytes, bytesOf } from "../../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import type { SourceQueue } from "./source-queue.ts";

/**
 * The names of this database's clients without a worker's own name, or `undefined` if the server does not list them.
 */
async function readClientNames(engine: Engine): Promise<Set<Bytes> | undefined> {
  const names = new Set<Bytes>();
  try {
    for (const send of (await engine.primaries?.()) ?? []) {
      const [own, all] = await Promise.all([send(["CLIENT", "INFO"]), send(["CLIENT", "LIST"])]);
      for (const [, name = "", db] of String(all).matchAll(/ name=(\S+) .*? db=(\d+) /g))
        if (String(own).includes(` db=${db} `)) names.add(name.replace(/:w:.*/, ""));
    }
    return names;
  } catch (error) {
    if (isEchoMQError(error, "permission") || isEchoMQError(error, "refused")) return undefined;
    throw error;
  }
}

/**
 * Throws `jobs_active` if a queue has a worker or a locked job. Where clients cannot be listed, a caller that can
 * wait also gets it for a worker that has closed within its `stalledInterval`.
 */
export async function assertNoWorkers(
  engine: Engine,
  sources: readonly SourceQueue[],
  { canWait }: { canWait: boolean },
): Promise<void> {
  const clients = await readClientNames(engine);
  for (const source of sources) {
    await source.assertIdle();
    const clientName = bytesOf(source.name).replace(/[^:]*$/, (queue) => btoa(queue));
    // Each stalled check sets this key until the next one is due.
    if (!(clients?.has(clientName) ?? (canWait && (await source.hasAny("stalled-check"))))) continue;
    throw new EchoMQError(
      "jobs_active",
      `The queue ${quote(source.name)} still has a worker on BullMQ's own keys. Stop the old version first.`,
    );
  }
}
