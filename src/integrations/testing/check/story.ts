/** The timeline of one trial. */

import type { Clock } from "../../../core/engine/ports.ts";
import { printable } from "../../../protocol/printable.ts";

/** How many lines are shown on each side of a fault, and at the end. */
const CONTEXT_LINES = 7;
/** A story shows this much of each line. */
const LINE_CHARS_MAX = 240;

const UNITS = [
  [86_400_000, "d"],
  [3_600_000, "h"],
  [60_000, "min"],
] as const;

export class Story {
  readonly #clock: Clock;
  readonly #lines: { readonly at: number; readonly text: string; readonly mark: string }[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `!` marks a fault. Returns a function that removes the line. */
  add(text: string, mark: " " | "!" = " "): () => void {
    const shown = text.length > LINE_CHARS_MAX ? `${text.slice(0, LINE_CHARS_MAX)}…` : text;
    const line = { at: this.#clock.now(), text: shown, mark };
    this.#lines.push(line);
    return () => void this.#lines.splice(this.#lines.lastIndexOf(line), 1);
  }

  toString(): string {
    const lines = this.#lines;
    const anchors = [...lines.flatMap(({ mark }, index) => (mark === "!" ? [index] : [])), lines.length];
    const isShown = (index: number) => anchors.some((anchor) => Math.abs(index - anchor) <= CONTEXT_LINES);
    return lines
      .flatMap(({ at, text, mark }, index) => {
        if (!isShown(index)) return index === 0 || isShown(index - 1) ? ["…".padStart(12)] : [];
        const isSameTime = at === lines[index - 1]?.at && isShown(index - 1);
        const time = isSameTime ? "" : timeText(at - (lines[0]?.at ?? at));
        return [`${time.padStart(8)} ${mark} ${printable(text)}`];
      })
      .join("\n");
  }
}

function timeText(ms: number): string {
  const [size, unit] = UNITS.find(([each]) => ms >= each) ?? [1000, "s"];
  return `${Number((ms / size).toFixed(1))} ${unit}`;
}
