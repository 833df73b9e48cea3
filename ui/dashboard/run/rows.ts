/** Chooses the lines that are shown, and places them. */

import { CHILD_SEPARATOR, hasTrouble, isWaiting, type Line, stepsIn } from "./line.ts";
import { isBusy } from "./segments.ts";

export interface Row {
  line: Line;
  parent: Line | undefined;
  depth: number;
  top: number;
  height: number;
  /** Undefined if there is nothing to open. */
  isOpen: boolean | undefined;
  /** Set in the row that ends a closed `line`: how many more of its steps have failures. */
  more?: number;
}

export interface Choices {
  /** The lines that the user has opened or closed. */
  toggled: ReadonlyMap<string, boolean>;
  selected: string;
  filter: ((line: Line) => boolean) | undefined;
}

const ROW_PX = 30;
export const GROUP_PX = 52;

/** A closed group still lists this many of its steps that have failed or been retried. */
const TROUBLED_MAX = 5;

/** A run with more calls, or a loop with more turns, starts with them closed. */
const OPEN_CALLS_MAX = 2;
const OPEN_TURNS_MAX = 12;

/** A group of steps that do no work themselves, such as calls, is drawn like a single one. */
export const hasLanes = ({ type, segments }: Line) => type === "group" && segments.some(isBusy);

export const FILTERS = { failures: hasTrouble, waiting: isWaiting };

/** Matches the steps that pass the filter `only`, and have `search` in their name or in an error. */
export function filterOf(only: string | undefined, search = ""): Choices["filter"] {
  const test = only === "failures" || only === "waiting" ? FILTERS[only] : undefined;
  const text = search.trim().toLowerCase();
  if (test === undefined && text === "") return undefined;
  const has = (own: string | undefined) => own?.toLowerCase().includes(text) === true;
  return (line) =>
    (test?.(line) ?? (line.step !== undefined || line.type === "race")) &&
    (has(line.label) || line.segments.some(({ error }) => has(error)));
}

/** The lines that pass `test`, and those above them. */
function withParents(line: Line, test: (line: Line) => boolean, found = new Set<Line>()): Set<Line> {
  const before = found.size;
  for (const next of line.below) withParents(next, test, found);
  if (found.size > before || test(line)) found.add(line);
  return found;
}

export function rowsOf(root: Line, { toggled, selected, filter }: Choices): Row[] {
  const rows: Row[] = [];
  const matching = filter && withParents(root, filter);
  const leadsToSelected = withParents(root, ({ key }) => key === selected);
  const hasFewCalls = root.job.run.steps.filter(({ child }) => child).length <= OPEN_CALLS_MAX;
  const isOpenAtFirst = ({ type, key, job, below }: Line) => {
    if (type === "step") return selected.startsWith(key + CHILD_SEPARATOR) || (hasFewCalls && job === root.job);
    // A closed group shows a selected step, but not a selected turn or race.
    const hidesSelected = below.some((next) => next.type !== "step" && leadsToSelected.has(next));
    if (filter || hidesSelected) return true;
    return type === "loop" ? below.length <= OPEN_TURNS_MAX : type === "race" || type === "branch";
  };
  const push = (row: Omit<Row, "top">) => {
    const last = rows.at(-1);
    rows.push({ ...row, top: last ? last.top + last.height : 0 });
  };
  const add = (line: Line, parent: Line, depth: number) => {
    if (matching && !matching.has(line)) return;
    const canOpen = line.below.length > 0 || line.step?.child !== undefined;
    const isOpen = canOpen ? (toggled.get(line.key) ?? isOpenAtFirst(line)) : undefined;
    const height = hasLanes(line) ? GROUP_PX : ROW_PX;
    push({ line, parent, depth, height, isOpen });
    if (isOpen) for (const next of line.below) add(next, line, depth + 1);
    if (isOpen === false && line.type !== "step") addTroubled(line, depth + 1);
  };
  const addTroubled = (group: Line, depth: number) => {
    const steps = stepsIn(group);
    const troubled = steps.filter(hasTrouble);
    // Steps that still fail come before those that have recovered.
    const worst = troubled.toSorted((a, b) => Number(a.status === "done") - Number(b.status === "done"));
    const kept = new Set(worst.slice(0, TROUBLED_MAX));
    for (const next of steps) if (kept.has(next) || leadsToSelected.has(next)) add(next, group, depth);
    const more = troubled.filter((step) => !kept.has(step) && !leadsToSelected.has(step)).length;
    if (more > 0) push({ line: group, parent: group, depth, height: ROW_PX, isOpen: undefined, more });
  };
  push({ line: root, parent: undefined, depth: 0, height: ROW_PX, isOpen: undefined });
  for (const line of root.below) add(line, root, 0);
  return rows;
}
