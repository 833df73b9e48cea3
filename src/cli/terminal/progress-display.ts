/** Shows progress as a redrawn line on a terminal, otherwise as at most one plain line per second. */

import { type Host, paint } from "../host.ts";

/** Current progress. */
export interface Progress {
  /** From 0 to 1. If `undefined`, the total is unknown and no bar is drawn. */
  readonly share: number | undefined;
  /** The rest of the line. */
  readonly text: string;
}

const BAR_REDRAW_MS = 80;
const LINE_MS = 1000;
const BAR_CELLS = 24;

/** Moves to the first column and clears the line. */
const CLEAR_LINE = "\r\u001b[2K";

/** Displays the progress of one task. */
export class ProgressDisplay {
  readonly #host: Host;
  readonly #progress: () => Progress;
  readonly #stop: () => void;
  #lastLine = "";

  /** Starts immediately and calls `progress` on each redraw. Dispose of it to stop it. */
  constructor(host: Host, progress: () => Progress) {
    this.#host = host;
    this.#progress = progress;
    this.#stop = host.every(host.out.isTerminal ? BAR_REDRAW_MS : LINE_MS, () => this.#draw());
  }

  /** Draws the final state and stops. Idempotent. */
  [Symbol.dispose](): void {
    this.#stop();
    const { out } = this.#host;
    if (out.isTerminal) out.write(CLEAR_LINE);
    else this.#draw();
  }

  #draw(): void {
    const { out } = this.#host;
    const progress = this.#progress();
    if (out.isTerminal) {
      out.write(`${CLEAR_LINE}${barLine(progress, this.#host)}`);
      return;
    }
    if (progress.text !== this.#lastLine) out.write(`${progress.text}\n`);
    this.#lastLine = progress.text;
  }
}

/** A wrapped line cannot be redrawn, so stop before the last column. */
function barLine({ share, text }: Progress, { out }: Host): string {
  if (share === undefined) return text.slice(0, Math.max(0, out.columns - 1));
  const full = Math.round(share * BAR_CELLS);
  const bar = "█".repeat(full) + "░".repeat(BAR_CELLS - full);
  const percent = `${Math.floor(share * 100)}%`.padStart(4);
  const room = Math.max(0, out.columns - BAR_CELLS - 2);
  return `${paint(out, "good", bar)} ${`${percent} ${text}`.slice(0, room)}`;
}
