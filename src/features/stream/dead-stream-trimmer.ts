/**
 * The default retention of a dead stream, which is that of dead jobs: a record is deleted only if it is over a week old
 * and not among the newest 10,000. A round costs a short dead stream one `XLEN`.
 */

import { PeriodicService } from "../../core/support/service.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { DEAD_KEPT_DEFAULT, DEAD_RECENT_MS } from "../../protocol/shared-values.ts";
import { bytesReply, listOf, numberReply } from "../command/command-reply.ts";
import { readServerNow } from "../command/server-clock.ts";
import { streamKey } from "./stream-commands.ts";
import { PAGE, type StreamParts } from "./stream-parts.ts";

const ROUND_INTERVAL_MS = 600_000;

/** The service of a consumer without `deadLength`. */
export class DeadStreamTrimmer extends PeriodicService {
  readonly #engine: StreamParts["engine"];
  readonly #key: Bytes;

  constructor({ engine, queue, settings, onError }: StreamParts) {
    super({ clock: engine.ports.clock, onError, isPoll: true });
    this.#engine = engine;
    this.#key = streamKey(queue, settings.deadStream);
  }

  protected override firstDelayMs(): number {
    return 0;
  }

  protected override nextDelayMs(): number {
    return ROUND_INTERVAL_MS;
  }

  protected override async round(): Promise<void> {
    if ((await this.#excess()) <= 0) return;
    const weekAgo = String((await readServerNow(this.#engine)) - DEAD_RECENT_MS);
    while (this.isRunning) {
      const old = listOf(await this.#engine.command(["XRANGE", this.#key, "-", weekAgo, "COUNT", String(PAGE)]));
      // Counting after the read, and trimming by ID, keeps consumers that trim at once from deleting too many.
      const last = old[Math.min(old.length, await this.#excess()) - 1];
      if (last === undefined) return;
      const [ms = "", sequence = ""] = bytesReply(listOf(last)[0]).split("-");
      await this.#engine.command(["XTRIM", this.#key, "MINID", `${ms}-${BigInt(sequence) + 1n}`]);
    }
  }

  async #excess(): Promise<number> {
    return numberReply(await this.#engine.command(["XLEN", this.#key])) - DEAD_KEPT_DEFAULT;
  }
}
