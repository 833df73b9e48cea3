/**
 * Spaces the turns that a process gives to runs which a long function keeps out of a limiter's lines. Such runs go
 * ahead of the waiting jobs, so together they could otherwise take every permit.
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
