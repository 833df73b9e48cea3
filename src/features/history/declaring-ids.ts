/**
 * Lets a producer turn its definition's history on before it adds a job. With workers in another language and no
 * archiver, nothing else would, and endings would go unrecorded in silence.
 *
 * An add already waits for its ID, in order and through outages. So the declaration simply holds the IDs back.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { IdGeneratorSource } from "../id/id-source.ts";
import type { HistoryDeclaration } from "../job/definition.ts";
import { historyPolicy } from "./history-policy.ts";
import { SnapshotCommands } from "./snapshot-commands.ts";

/** The policy is looked for again after this long, because a server can lose its data. */
const CHECK_EVERY_MS = 60_000;

/** Returns a view of `source` that has IDs only once the queue has a policy, or is known to be turned off. */
export function declaringIds(
  source: IdGeneratorSource,
  { engine, queue }: { readonly engine: Engine; readonly queue: string },
  declared: HistoryDeclaration,
): IdGeneratorSource {
  const { clock } = engine.ports;
  const policy = historyPolicy(declared);
  let checkedAt = Number.NEGATIVE_INFINITY;
  const isChecked = () => Math.abs(clock.now() - checkedAt) < CHECK_EVERY_MS;
  return {
    tryGenerateId: (namespace) => (isChecked() ? source.tryGenerateId(namespace) : undefined),
    async whenReady() {
      if (!isChecked()) {
        await new SnapshotCommands(engine, queue).declare(policy, { ifAbsent: true });
        checkedAt = clock.now();
      }
      await source.whenReady();
    },
    now: () => source.now(),
    noteCollision: (count) => source.noteCollision(count),
    release: () => source.release(),
  };
}
