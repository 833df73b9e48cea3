/** Maps time to pixels. Long idle stretches are folded, so that a second of work stays visible beside days of waiting. */

import { isBusy, lengthOf, type Segment, type Span } from "./segments.ts";

/** A stretch of the axis with a scale of its own. */
export interface Piece extends Span {
  left: number;
  width: number;
  isFolded: boolean;
}

export interface Axis extends Span {
  pieces: Piece[];
  width: number;
  x(at: number): number;
  timeAt(x: number): number;
}

/**
 * A longer period without work is folded if it exceeds all the time outside such periods, or if such periods together
 * take over nine tenths of the view.
 */
const FOLD_MS_MIN = 30_000;
const FOLD_PX_MAX = 72;
const FOLDS_SHARE_MAX = 0.32;

/** The position of the first item that passes `test`, which all later items must pass too. */
export function firstAt<Item>(items: readonly Item[], test: (item: Item) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (test(items[middle] as Item)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** The idle gaps in `view` that are worth folding: each is longer than all the time outside long gaps. */
export function idleGaps(view: Span, flat: readonly Segment[]): Span[] {
  const gaps: Span[] = [];
  let at = view.from;
  for (const { from, to } of [
    ...flat.filter((one) => isBusy(one) || one.phase === "untimed"),
    { from: view.to, to: view.to },
  ]) {
    if (Math.min(from, view.to) - at > FOLD_MS_MIN) gaps.push({ from: at, to: Math.min(from, view.to) });
    at = Math.max(at, to);
  }
  const rest = lengthOf([view]) - lengthOf(gaps);
  // Many waits between short steps can each be shorter than all the work, and still hide it.
  const isMostlyIdle = rest < lengthOf([view]) / 10;
  return rest > 0 ? gaps.filter(({ from, to }) => isMostlyIdle || to - from > rest) : [];
}

export function axisOf(view: Span, folded: readonly Span[], width: number): Axis {
  const foldWidth = Math.min(FOLD_PX_MAX, (FOLDS_SHARE_MAX * width) / (folded.length || 1));
  const scale = (width - foldWidth * folded.length) / Math.max(1, lengthOf([view]) - lengthOf(folded));
  const pieces: Piece[] = [];
  const add = (to: number, isFolded: boolean) => {
    const last = pieces.at(-1);
    const from = last?.to ?? view.from;
    const left = last ? last.left + last.width : 0;
    if (to > from || !last)
      pieces.push({ from, to, left, isFolded, width: isFolded ? foldWidth : (to - from) * scale });
  };
  for (const gap of folded) {
    add(gap.from, false);
    add(gap.to, true);
  }
  add(view.to, false);
  const find = (test: (piece: Piece) => boolean) => pieces[Math.min(pieces.length - 1, firstAt(pieces, test))] as Piece;
  return {
    from: view.from,
    to: view.to,
    pieces,
    width,
    x(time) {
      const piece = find(({ to }) => time <= to);
      const x = piece.left + (piece.width * (time - piece.from)) / Math.max(1, piece.to - piece.from);
      return Math.max(0, Math.min(width, x));
    },
    timeAt(x) {
      const piece = find(({ left, width: own }) => x <= left + own);
      return piece.from + ((piece.to - piece.from) * (x - piece.left)) / Math.max(1, piece.width);
    },
  };
}
