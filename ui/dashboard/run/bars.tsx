/** Draws the time of one line. */

import { useMemo } from "preact/hooks";
import { lasting } from "../format.ts";
import type { Axis } from "./axis.ts";
import type { Line } from "./line.ts";
import { GROUP_PX, hasLanes } from "./rows.ts";
import { flattened, isBusy, lanesOf, NOISE_MS, PHASES, type Segment, type Span } from "./segments.ts";

/** A group's bar has a row for each step that worked at the same time, up to this many. */
const LANES_SHOWN_MAX = 8;
const LANE_PX_MAX = 11;
const GAP_PX = 1.5;

/** A line with more segments is drawn as paths, whose size depends on the pixels and not on the steps. */
const BARS_MAX = 16;

const CAPTION_PX = 190;
const CAPTION_NAMES_MAX = 3;

const overlaps = (a: Span, b: Span) => a.to >= b.from && a.from <= b.to;

/** Returns the segments of each phase as ranges of pixels, merged where they touch. */
function marksOf(segments: Segment[], axis: Axis, gap: number): Map<string, [left: number, right: number][]> {
  const marks = new Map<string, [number, number][]>();
  for (const segment of segments.filter((one) => overlaps(one, axis)).sort((a, b) => a.from - b.from)) {
    const own = marks.get(segment.phase) ?? [];
    const [left, last] = [axis.x(segment.from), own.at(-1)];
    const right = Math.max(left + (isBusy(segment) ? 2 : 0), axis.x(segment.to) - gap);
    if (last && left <= last[1] + 0.5) last[1] = Math.max(last[1], right);
    else marks.set(segment.phase, own).get(segment.phase)?.push([left, right]);
  }
  return marks;
}

/** Work is filled, in one row for each lane. Waiting is a dashed line through the middle. */
function pathsOf(lanes: Segment[][], idle: Segment[], axis: Axis, height: number): [phase: string, path: string][] {
  const paths = new Map<string, string>();
  const draw = (phase: string, path: string) => paths.set(phase, (paths.get(phase) ?? "") + path);
  for (const [phase, marks] of marksOf(idle, axis, 0))
    for (const [left, right] of marks) draw(phase, `M${left.toFixed(1)} ${height / 2}H${right.toFixed(1)}`);
  const shown = Math.min(lanes.length, LANES_SHOWN_MAX);
  const pitch = Math.min(LANE_PX_MAX + GAP_PX, (height + GAP_PX) / shown);
  for (let row = 0; row < shown; row++) {
    const top = (height + GAP_PX - pitch * shown) / 2 + row * pitch;
    const own = ([] as Segment[]).concat(...lanes.filter((_, at) => at % shown === row));
    for (const [phase, marks] of marksOf(own, axis, height > LANE_PX_MAX ? GAP_PX : 0))
      for (const [left, right] of marks)
        draw(phase, `M${left.toFixed(1)} ${top}H${right.toFixed(1)}v${pitch - GAP_PX}H${left.toFixed(1)}z`);
  }
  // Failures come last, so that no neighbour covers one.
  return [...paths].sort(([a], [b]) => Number(a === "failed") - Number(b === "failed"));
}

function Paths({ line, flat, axis }: { line: Line; flat: Segment[]; axis: Axis }) {
  const isGroup = hasLanes(line);
  const height = isGroup ? GROUP_PX - 14 : LANE_PX_MAX;
  const paths = useMemo(() => {
    const lanes = isGroup ? lanesOf(line.segments) : [flat.filter(isBusy)];
    const idle = isGroup && lanes.length > 1 ? [] : flat.filter((segment) => !isBusy(segment));
    return pathsOf(lanes, idle, axis, height);
  }, [line, axis]);
  return (
    <svg class="run-paths" height={height} aria-hidden="true">
      {paths.map(([phase, path]) => (
        <path key={phase} class={`is-${phase}`} d={path} />
      ))}
    </svg>
  );
}

/** The pattern of failed attempts in paths. */
export function Patterns() {
  return (
    <svg class="offscreen" aria-hidden="true">
      <pattern id="run-failed" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
        <path class="is-failed" d="M0 0h5v5H0z" />
        <path class="run-stripe" d="M0 0h1.5v5H0z" />
      </pattern>
    </svg>
  );
}

/** What a step that does no work is waiting for, or what a turn did. */
function captionOf({ type, step, status, from, to, below }: Line): string | undefined {
  if (type === "turn")
    return (
      below
        .slice(0, CAPTION_NAMES_MAX)
        .map(({ label }) => label)
        .join(", ") + (below.length > CAPTION_NAMES_MAX ? ", …" : "")
    );
  if (to - from < NOISE_MS) return step?.message && `${step.message} had already arrived`;
  const length = lasting(to - from);
  const isOpen = status === "waiting";
  if (step?.kind === "sleep") return `${isOpen ? "asleep for" : "slept"} ${length}`;
  if (step?.kind !== "wait") return undefined;
  if (status === "timed_out") return `timed out after ${length}`;
  return `${isOpen ? "waiting" : "waited"} ${length} for ${step.message ?? step.for?.join(" or ")}`;
}

function Caption({ line, axis }: { line: Line; axis: Axis }) {
  const text = captionOf(line);
  const [left, right] = [axis.x(line.from), axis.width - axis.x(line.to)];
  if (text === undefined || !overlaps(line, axis)) return null;
  const [place, style] =
    Math.max(left, right) < CAPTION_PX / 2
      ? ["is-inside", { left: (left + axis.width - right) / 2, maxWidth: axis.width - left - right - 24 }]
      : left >= Math.min(right, CAPTION_PX)
        ? ["is-before", { right: axis.width - left, maxWidth: left }]
        : ["is-after", { left: axis.width - right, maxWidth: right }];
  return (
    <small class={`run-caption ${place}`} style={style}>
      {text}
    </small>
  );
}

export function Bars({ line, axis }: { line: Line; axis: Axis }) {
  const { type, segments, step, undo, job } = line;
  // A short turn shows where each of its steps ends.
  const isDrawnAsIs = type === "step" || type === "job" || (type === "turn" && segments.length <= BARS_MAX);
  const flat = useMemo(() => (isDrawnAsIs ? segments : flattened(segments)), [line]);
  const between = (from: number, to: number) => ({ left: axis.x(from), width: axis.x(to) - axis.x(from) });
  const hasEnd = overlaps({ from: line.to, to: line.to }, axis);
  const bar = (segment: Segment, at: number) => {
    const { from, to, phase, error } = segment;
    const title = [PHASES[phase], lasting(to - from), error].filter(Boolean).join(" · ");
    const shape = isBusy(segment) ? "run-bar is-busy" : "run-bar";
    return (
      overlaps(segment, axis) && (
        <span key={at} class={`${shape} is-${phase}`} style={between(from, to)} title={title} />
      )
    );
  };
  return (
    <span class="run-track" aria-hidden="true">
      {undo && !step?.isHook && <span class="run-thread" style={between(line.to, job.run.addedAt + undo.from)} />}
      {hasLanes(line) || flat.length > BARS_MAX ? <Paths line={line} flat={flat} axis={axis} /> : flat.map(bar)}
      <Caption line={line} axis={axis} />
      {step?.message !== undefined && hasEnd && (
        <span class="run-arrival" style={{ left: axis.x(line.to) }} title={`Received ${step.message}`} />
      )}
      {step?.isCommit && hasEnd && <span class="run-commit" style={{ left: axis.x(line.to) }} title="Committed" />}
    </span>
  );
}
