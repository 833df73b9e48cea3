/** Stores declared limits together with their record, so that no crash or race leaves one without the other. */

import { assertOwnWire } from "../../core/engine/shared-mode.ts";
import { rateArguments } from "../../core/support/rate.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { NAME_LANE_PREFIX } from "../../protocol/shared-values.ts";
import { GDEFAULTS_ARG } from "../../transition/positions.generated.ts";
import { ratesKey, rateWindowKey, restKey, ringKey } from "../../transition/store/keys.ts";
import { limitsArguments } from "../command/operator-commands.ts";
import { requestRecall } from "../command/prefetch-recall.ts";
import { QueueKeys, type QueuePlace } from "../command/queue-keys.ts";
import { changeOf, type Declaration, namesIn, parseRecord, readRecordBytes, recordText } from "./declaration.ts";
import { setTenantLimits, tenantArguments } from "./lane-defaults.ts";
import type { LimitsChange } from "./limits.ts";

/** A queue's record as one worker has read or written it. A write throws `state` if another has changed it since. */
export class DeclaredRecord {
  readonly #place: QueuePlace;
  #stored: Bytes;
  limits: Declaration;

  private constructor(place: QueuePlace, stored: Bytes) {
    this.#place = place;
    this.#stored = stored;
    this.limits = parseRecord(stored);
  }

  static async read(place: QueuePlace): Promise<DeclaredRecord> {
    return new DeclaredRecord(place, await readRecordBytes(place.engine, place.queue));
  }

  /** Stores or removes these limits. Each command changes its own limits in the record, too. */
  async store(limits: Declaration): Promise<void> {
    for (const entries of Map.groupBy(limits, commandOf).values()) {
      await this.#write(changeOf(new Map(entries)), new Map([...this.limits, ...entries]));
    }
    if (limits.size > 0) await requestRecall(this.#place.engine, new QueueKeys(this.#place.queue));
  }

  /** Changes only the record. */
  async replace(record: Declaration): Promise<void> {
    if (recordText(record) !== recordText(this.limits)) await this.#write({}, record);
  }

  /** Sends a change that takes one command. */
  async #write(change: LimitsChange, record: Declaration): Promise<void> {
    const { engine, queue } = this.#place;
    assertOwnWire(engine, "Limits");
    const keys = new QueueKeys(queue);
    const { meta, wake, base } = keys;
    const text = bytesOf(recordText(record));
    const edit = [this.#stored, text];
    const tenancy = tenantArguments(change);
    const [named] = Object.entries(change.names ?? {});
    if (tenancy !== undefined) {
      await setTenantLimits(engine, keys, [...[...tenancy, "same"].slice(0, GDEFAULTS_ARG.recordWas), ...edit]);
    } else if (named !== undefined) {
      const args = [bytesOf(NAME_LANE_PREFIX + named[0]), ...rateArguments(named[1]), "inherit", ...edit];
      await engine.act("GRATE", [ratesKey(base), restKey(base), ringKey(base), wake, base], args);
    } else await engine.act("LIMITS", [meta, rateWindowKey(base), wake, base], [...limitsArguments(change), ...edit]);
    this.#stored = text;
    this.limits = record;
  }
}

/** Limits with the same result share a command. */
function commandOf(limit: [path: string, text: string | undefined]): string {
  const [path] = limit;
  if (path === "concurrency" || path === "rate") return "LIMITS";
  return namesIn(new Map([limit])).length > 0 ? path : "GDEFAULTS";
}
