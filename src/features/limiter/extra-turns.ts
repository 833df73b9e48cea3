/**
 * Spaces the extra turns of fan-outs in one process (fan-out.ts).
 *
 * A run that a long function keeps out of a limiter's line gets extra turns, ahead of the waiting jobs. Ten such runs
 * could take turns with each other and leave the line nothing. So only one has a turn at a time, and a gap follows
 * each.
 */

import type { Bytes } from "../../protocol/bytes.ts";

/** The most lines that are remembered. Forgetting one only lets its next turn begin early. */
const LINES_MAX = 10_000;

export class ExtraTurns {
  readonly #gaps = new Map<Bytes, { readonly at: number; readonly ms: number }>();

  mayBegin(line: Bytes, now: number): boolean {
    const gap = this.#gaps.get(line);
    // The clock may have been set back.
    return gap === undefined || Math.abs(now - gap.at) >= gap.ms;
  }

  postpone(line: Bytes, gap: { readonly at: number; readonly ms: number }): void {
    if (this.#gaps.size >= LINES_MAX) this.#gaps.clear();
    this.#gaps.set(line, gap);
  }
}
