/** The running workers whose definitions declare limits. Others, such as Python workers, have no say in them. */

import { utf8Of } from "../../protocol/bytes.ts";
import { readServerNow } from "../command/server-clock.ts";
import { type Declaration, readRecord, recordText } from "../rate-limit/declaration.ts";
import { applyDeclaration } from "../rate-limit/declared-limits.ts";
import { crc32, crcText } from "./transfer/text-hash.ts";
import { isLive, type ListedWorker, type RegistrySource, readListedWorkers } from "./worker-registry.ts";

/** Identifies a declaration in the worker list. Workers of all releases must compute the same value. */
export function limitsDigest(declaration: Declaration): string {
  return crcText(crc32(utf8Of(recordText(declaration))));
}

/** Lists them. A killed worker counts until it has missed ten heartbeats. */
export async function readDeclaringWorkers(source: RegistrySource): Promise<ListedWorker[]> {
  const [now, workers] = await Promise.all([readServerNow(source.engine), readListedWorkers(source)]);
  return workers.filter((worker) => worker.limitsDigest !== undefined && isLive(worker, now));
}

/** Calls `obliterate`, and stores the limits of running workers again. They would take seconds to notice the loss. */
export async function keepingDeclaredLimits(source: RegistrySource, obliterate: () => Promise<void>): Promise<void> {
  const { engine, keys } = source;
  // Obliterating is the last resort for a damaged queue, so it must work on one that cannot be read.
  const record = await readRecordInUse(source).catch(() => undefined);
  await obliterate();
  if (record !== undefined) await applyDeclaration({ engine, queue: keys.queue }, record, () => Promise.resolve(false));
}

async function readRecordInUse(source: RegistrySource): Promise<Declaration | undefined> {
  const record = await readRecord(source.engine, source.keys.queue);
  return record.size > 0 && (await readDeclaringWorkers(source)).length > 0 ? record : undefined;
}
