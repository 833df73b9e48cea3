/**
 * Keeps the rows of a live list in their places while the pointer or the keyboard's focus is among them. Otherwise a
 * refresh could put another row's button under a click. The rows still show their latest values.
 */

import { useLayoutEffect, useRef, useState } from "preact/hooks";

export type KeyOf<Row> = (row: Row, index: number) => string | number;

export interface PlacedRow<Row> {
  readonly key: string | number;
  readonly row: Row;
  /** The latest list no longer has it, so these are its last known values. */
  readonly hasLeft: boolean;
}

/** A held list grows no further than this, or than its latest length. */
const HELD_ROWS_MAX = 200;

/** The shown rows in their order, followed by the new ones. */
function keepPlaces<Row>(shown: readonly PlacedRow<Row>[], latest: readonly PlacedRow<Row>[]): PlacedRow<Row>[] {
  const rows = new Map(shown.map((placed) => [placed.key, { ...placed, hasLeft: true }]));
  for (const placed of latest) rows.set(placed.key, placed);
  return [...rows.values()].slice(0, Math.max(HELD_ROWS_MAX, shown.length, latest.length));
}

/** Shifts the page against what appears or goes above an element, until the returned function is called. */
function pin(element: HTMLElement): () => void {
  const page = element.closest("main") ?? document.body;
  const topOf = () => element.getBoundingClientRect().top + scrollY;
  const top = topOf();
  let shift = 0;
  const observer = new MutationObserver(() => {
    if (element.isConnected) shift += top - topOf();
    page.style.marginTop = `${shift}px`;
  });
  observer.observe(page, { childList: true, characterData: true, subtree: true });
  // The browser would otherwise correct the same change again, by scrolling.
  page.style.overflowAnchor = "none";
  return () => {
    observer.disconnect();
    Object.assign(page.style, { marginTop: "", overflowAnchor: "" });
    scrollBy(0, -shift);
  };
}

/** `holder` has the props for the element whose children are the rows. `isBehind` says that they differ from `list`. */
export function useSteadyRows<Row, Holder extends HTMLElement>(list: readonly Row[], keyOf: KeyOf<Row>) {
  const ref = useRef<Holder>(null);
  const [isPointed, setPointed] = useState(false);
  const last = useRef({ rows: [] as PlacedRow<Row>[], address: location.href });
  const [, render] = useState({});
  // A touch leaves `:hover` behind, and a dialog that opens sends no `pointerleave`.
  const isInUse = ref.current?.matches(isPointed ? ":hover, :has(:focus-visible)" : ":has(:focus-visible)");
  // Another address asks for another list.
  const isHeld = isInUse === true && last.current.address === location.href;
  const latest = list.map((row, index) => ({ key: keyOf(row, index), row, hasLeft: false }));
  const rows = isHeld ? keepPlaces(last.current.rows, latest) : latest;
  last.current = { rows, address: location.href };
  // A row that shrinks would pull up those below it.
  const elements = [...(ref.current?.children ?? [])] as HTMLElement[];
  const heights = elements.map((element) => (isHeld ? `${element.getBoundingClientRect().height}px` : ""));
  useLayoutEffect(() => {
    for (const [at, { style }] of elements.entries()) style.setProperty("--held-height", heights[at] ?? "");
  });
  useLayoutEffect(() => (isPointed && ref.current ? pin(ref.current) : undefined), [isPointed]);
  const holder = {
    ref,
    onPointerOver: () => setPointed(true),
    onPointerLeave: () => setPointed(false),
    // The focus may be on its way to another row.
    onFocusOut: () => void setTimeout(() => render({})),
  };
  const isBehind = rows.length !== latest.length || rows.some(({ key }, at) => key !== latest[at]?.key);
  return { rows, holder, isBehind };
}
