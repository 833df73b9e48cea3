/** What the keyboard and the pointer do in the rows of the run view. */

import type { Line } from "./line.ts";
import type { Row } from "./rows.ts";

export interface TreeActions {
  onSelect: (line: Line) => void;
  onToggle: (line: Line, isOpen: boolean) => void;
  onZoom: () => void;
}

const PAGE_ROWS = 15;

/** `at` is the position of the selected row, or -1 if a filter hides it. */
export function handleKey(event: KeyboardEvent, rows: Row[], at: number, { onSelect, onToggle, onZoom }: TreeActions) {
  const { line, parent, isOpen } = rows[at] ?? {};
  const toggle = () => line && isOpen !== undefined && onToggle(line, !isOpen);
  const move = (by: number) => {
    const to = Math.max(0, Math.min(rows.length - 1, at + by));
    const row = rows[to]?.more ? (rows[to + Math.sign(by)] ?? rows[to - 1]) : rows[to];
    if (row) onSelect(row.line);
  };
  const keys: Record<string, () => unknown> = {
    ArrowDown: () => move(1),
    ArrowUp: () => move(-1),
    j: () => move(1),
    k: () => move(-1),
    PageDown: () => move(PAGE_ROWS),
    PageUp: () => move(-PAGE_ROWS),
    Home: () => move(-rows.length),
    End: () => move(rows.length),
    ArrowRight: () => (isOpen ? move(1) : toggle()),
    ArrowLeft: () => (isOpen ? toggle() : parent && onSelect(parent)),
    Enter: toggle,
    z: onZoom,
  };
  if (!Object.hasOwn(keys, event.key) || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  event.stopPropagation();
  keys[event.key]?.();
}

/** A click on a name also opens its line, but only the arrow closes it. */
export function handleClick(event: MouseEvent, rows: Row[], { onSelect, onToggle }: TreeActions) {
  const target = event.target as Element;
  const row = rows[Number(target.closest<HTMLElement>(".run-row")?.dataset["at"])];
  if (row === undefined) return;
  onSelect(row.line);
  if (row.isOpen && target.closest(".run-twist")) onToggle(row.line, false);
  else if (row.more || (row.isOpen === false && target.closest(".run-name"))) onToggle(row.line, true);
}
