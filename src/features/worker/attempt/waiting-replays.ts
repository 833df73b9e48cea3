/** Bounds the replays that wait for a slow branch without a slot, because each keeps its journal in memory. */

const REPLAYS_MAX = 1000;
const JOURNAL_BYTES_MAX = 64 * 2 ** 20;

/** The waiting replays of one worker or replay check. */
export class WaitingReplays<Replay> {
  readonly #bytesOf = new Map<Replay, number>();
  #bytes = 0;

  get size(): number {
    return this.#bytesOf.size;
  }

  /** Returns false if there is no room. */
  add(replay: Replay, journalBytes: number): boolean {
    if (this.size >= REPLAYS_MAX || this.#bytes + journalBytes > JOURNAL_BYTES_MAX) return false;
    this.#bytesOf.set(replay, journalBytes);
    this.#bytes += journalBytes;
    return true;
  }

  delete(replay: Replay): void {
    this.#bytes -= this.#bytesOf.get(replay) ?? 0;
    this.#bytesOf.delete(replay);
  }
}
