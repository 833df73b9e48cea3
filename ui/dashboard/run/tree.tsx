/** The rows of the run view. Only those in sight are rendered, and the keyboard moves through all of them. */

import {
  Ban,
  Check,
  ChevronRight,
  CircleDashed,
  Clock,
  LoaderCircle,
  RotateCw,
  TimerOff,
  Undo2,
  X,
} from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { lasting, number, plural } from "../format.ts";
import { type Axis, firstAt } from "./axis.ts";
import { Bars } from "./bars.tsx";
import { memberLabel } from "./groups.ts";
import { hasTrouble, type Line, STATUSES, segmentsIn, stepsIn } from "./line.ts";
import type { Row } from "./rows.ts";
import { flattened, isBusy, lengthOf } from "./segments.ts";
import { handleClick, handleKey, type TreeActions } from "./tree-input.ts";

const ICONS = {
  done: Check,
  failed: X,
  retrying: RotateCw,
  undone: Undo2,
  running: LoaderCircle,
  waiting: Clock,
  timed_out: TimerOff,
  cancelled: Ban,
  unfinished: CircleDashed,
};

/** The heights of the ruler and of the scrolling area, as in run.css, and how much is rendered beyond it. */
const RULER_PX = 44;
const WINDOW_PX = 620;
const OVERSCAN_PX = 90;

type Tag = [text: string, tone?: string];

function undoTag({ undo, status }: Line): Tag {
  if (undo?.state === "completed") return ["undone", STATUSES.undone[1]];
  return [status === "failed" ? "undo failed" : "undo", STATUSES[status][1]];
}

function tagsOf(line: Line, expected: string | undefined): Tag[] {
  const { type, step, undo, branch, below } = line;
  const tries = (step?.failed ?? 0) + Number(step?.state === "completed" && !step.byOperator);
  const troubled = type === "group" ? stepsIn(line).filter(hasTrouble) : [];
  const failed = troubled.filter((member) => member.status === "failed").length;
  const queue = step?.child?.queueName ?? step?.adds ?? step?.sends;
  const tags: (Tag | false | undefined)[] = [
    step && line.key === expected && ["not called", "bad"],
    type === "job" && line.job.run.isRestarted && ["restarted", "pending"],
    type === "group" && [number(below.length)],
    type === "loop" && [plural(below.length, "turn")],
    troubled.length > 0 && [failed > 0 ? `${number(failed)} failed` : `${number(troubled.length)} retried`, "bad"],
    type === "race" && ["race"],
    branch?.hasWon && ["won", "good"],
    tries > 1 && [`×${number(tries)}`, "bad"],
    step?.kind === "rollback" && ["rollback", STATUSES.undone[1]],
    step?.isHook ? ["on failure"] : undo && undoTag(line),
    step?.isCommit && ["commit", "pending"],
    queue !== undefined && [step?.child ? queue : `→ ${queue}`],
  ];
  return tags.filter((tag) => !!tag);
}

/** The time during which it worked. Waiting never counts, and a step's undo does not. */
function workOf({ type, segments, below, undo, job }: Line): string {
  const isCall = type === "step" && below.length > 0;
  if (isCall)
    return workOf({
      ...(below[0] as Line),
      type: "group",
      undo: undefined,
      segments: segmentsIn(below),
    });
  const undoFrom = job.run.addedAt + (undo?.from ?? Number.POSITIVE_INFINITY);
  const own = segments.filter((one) => (isBusy(one) || one.phase === "untimed") && one.from < undoFrom);
  if (own.length === 0) return "";
  const length = lasting(lengthOf(type === "step" || type === "job" ? own : flattened(own)));
  return own.every(isBusy) ? length : `≤ ${length}`;
}

function Cells({ row, axis, expected }: { row: Row; axis: Axis; expected: string | undefined }) {
  const { line, isOpen } = row;
  const Icon = ICONS[line.status];
  const [status, tone] = STATUSES[line.status];
  const [tags, work] = useMemo(() => [tagsOf(line, expected), workOf(line)] as const, [line, expected]);
  return (
    <>
      <span class="run-name">
        {isOpen !== undefined && <ChevronRight class="run-twist" />}
        <Icon class={`toned ${tone}`} role="img" aria-label={status} />
        <span class="run-label" title={line.label}>
          {row.parent?.type === "group" ? memberLabel(line) : line.label}
        </span>
        {tags.map(([text, own = ""]) => (
          <small key={text} class={`run-tag ${own}`}>
            {text}
          </small>
        ))}
      </span>
      {work && <small class="run-work">{work}</small>}
      {axis.width > 0 && <Bars line={line} axis={axis} />}
    </>
  );
}

interface TreeProps extends TreeActions {
  rows: Row[];
  axis: Axis;
  selected: Line;
  /** The stored step that the deployed code did not call. */
  expected: string | undefined;
  /** How many children have been read. Their rows can push the selected one out of sight. */
  childCount: number;
  /** The ruler and the grid, which scroll with the rows. */
  children: ComponentChildren;
}

export function Tree({ rows, axis, selected, expected, childCount, children, ...actions }: TreeProps) {
  const scroller = useRef<HTMLDivElement>(null);
  const [scrollTop, setScrollTop] = useState(0);
  const at = useMemo(() => rows.findIndex(({ line }) => line === selected), [rows, selected]);
  const current = rows[at];
  // A poll changes neither of these, so it does not scroll.
  useLayoutEffect(() => {
    const box = scroller.current;
    if (!box || !current) return;
    const lowest = current.top + 2 * current.height + RULER_PX - box.clientHeight;
    box.scrollTop = Math.min(current.top, Math.max(box.scrollTop, lowest));
    setScrollTop(box.scrollTop);
  }, [selected.key, childCount]);

  const last = rows.at(-1) as Row;
  const height = last.top + last.height;
  // A filter can shorten the list before the browser reports the new position.
  const top = Math.max(0, Math.min(scrollTop, height - WINDOW_PX + RULER_PX));
  const first = firstAt(rows, (row) => row.top >= top - OVERSCAN_PX);
  const end = firstAt(rows, (row) => row.top > top + WINDOW_PX + OVERSCAN_PX - RULER_PX);
  // A screen reader needs the selected row even while it is out of sight.
  const shown = new Set([
    ...Array.from({ length: end - first }, (_, index) => first + index),
    ...(current ? [at] : []),
  ]);
  return (
    <div class="run-scroll" ref={scroller} onScroll={(event) => setScrollTop(event.currentTarget.scrollTop)}>
      <div class="run-sheet">
        {children}
        <div
          class="run-rows"
          role="tree"
          aria-label="Steps"
          aria-activedescendant={current && `run-row-${at}`}
          tabIndex={0}
          data-row
          onKeyDown={(event) => handleKey(event, rows, at, actions)}
          onClick={(event) => handleClick(event, rows, actions)}
          style={{ height: height + 8 }}
        >
          {[...shown].map((index) => {
            const row = rows[index] as Row;
            return (
              // biome-ignore lint/a11y/useFocusableInteractive: The tree keeps the focus, and names its active row.
              <div
                key={row.more ? `{more}${row.line.key}` : row.line.key}
                id={`run-row-${index}`}
                data-at={index}
                class={`run-row is-${row.line.type}-row`}
                role="treeitem"
                aria-level={row.depth + 1}
                aria-expanded={row.isOpen}
                aria-selected={index === at}
                style={{ top: row.top, height: row.height, "--depth": Math.min(row.depth, 5) }}
              >
                {row.more ? (
                  <small class="run-name link">{number(row.more)} more with failures</small>
                ) : (
                  <Cells row={row} axis={axis} expected={expected} />
                )}
              </div>
            );
          })}
        </div>
        {rows.length === 1 && <p class="run-empty muted">No steps to show.</p>}
      </div>
    </div>
  );
}
