/** The time axis: its labels, its grid, and zooming by dragging. */

import { RotateCw } from "lucide-preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { clockTime, dateTime, lasting, tickDuration } from "../format.ts";
import type { Axis, Piece } from "./axis.ts";
import type { Span } from "./segments.ts";

const TICK_PX = 56;
const TICKS_MS = [
  0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600, 10_800,
  21_600, 43_200, 86_400, 172_800, 604_800, 2_592_000,
].map((seconds) => seconds * 1000);

/** The room that labels need. */
const TIME_PX = 84;
const SHORT_TIME_PX = 60;
const FOLD_LABEL_PX = 34;
const DRAG_PX_MIN = 6;

/** Each unfolded piece counts from its own start. */
function ticksOf({ from, to, left, width, isFolded }: Piece): { ms: number; x: number }[] {
  if (isFolded || width < TICK_PX) return [];
  const scale = width / Math.max(1, to - from);
  const every = TICKS_MS.find((ms) => ms * scale >= TICK_PX) ?? to - from;
  const length = Math.ceil((width - 26) / Math.max(TICK_PX, every * scale));
  return Array.from({ length }, (_, at) => ({ ms: at * every, x: left + at * every * scale }));
}

const isInside = (axis: Axis) => (at: number) => at >= axis.from && at <= axis.to;

/** The lines behind the rows. They are paths, so that a thousand folds are no more elements than one. */
export function Grid({ axis, retries }: { axis: Axis; retries: number[] }) {
  const lines = (xs: number[]) => xs.map((x) => `M${Math.round(x) + 0.5} 0v1`).join("");
  const folds = axis.pieces.filter(({ isFolded }) => isFolded);
  const edges = folds.flatMap(({ left, width }) => (width > 8 ? [left, left + width] : []));
  return (
    <svg class="run-grid" viewBox={`0 0 ${axis.width || 1} 1`} preserveAspectRatio="none" aria-hidden="true">
      <path class="run-folds" d={folds.map(({ left, width }) => `M${left} 0h${width}v1H${left}z`).join("")} />
      <path class="run-ticks" d={lines(axis.pieces.flatMap(ticksOf).map(({ x }) => x))} />
      <path class="run-edges" d={lines(edges)} />
      <path class="run-retries" d={lines(retries.filter(isInside(axis)).map(axis.x))} />
    </svg>
  );
}

interface RulerProps {
  axis: Axis;
  /** When operators retried the job. */
  retries: number[];
  onWidth: (width: number) => void;
  onZoom: (span: Span) => void;
}

export function Ruler({ axis, retries, onWidth, onZoom }: RulerProps) {
  const ruler = useRef<HTMLDivElement>(null);
  const [drag, setDrag] = useState<[number, number]>();
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => onWidth(ruler.current?.clientWidth ?? 0));
    if (ruler.current) observer.observe(ruler.current);
    onWidth(ruler.current?.clientWidth ?? 0);
    return () => observer.disconnect();
  }, []);
  const xOf = ({ clientX }: PointerEvent) =>
    Math.max(0, Math.min(axis.width, clientX - (ruler.current?.getBoundingClientRect().left ?? 0)));
  const [left, right] = drag ? [Math.min(...drag), Math.max(...drag)] : [0, 0];
  const label = ({ from, to, left: x, width, isFolded }: Piece) => {
    // The last label can use the margin.
    const room = width + (to === axis.to && !isFolded ? 12 : 0);
    if (room < (isFolded ? FOLD_LABEL_PX : SHORT_TIME_PX)) return null;
    return isFolded ? (
      <b
        key={from}
        style={{ left: x + width / 2 }}
        title={`${lasting(to - from)} without work, from ${dateTime(from)}`}
      >
        {lasting(to - from)}
      </b>
    ) : (
      <time key={from} style={{ left: x }} title={dateTime(from)}>
        {room < TIME_PX ? clockTime(from).replace(/\D\d\d$/, "") : clockTime(from)}
      </time>
    );
  };
  return (
    <div
      class="run-ruler"
      ref={ruler}
      title="Drag to zoom"
      onPointerDown={(event) => {
        event.currentTarget.setPointerCapture(event.pointerId);
        setDrag([xOf(event), xOf(event)]);
      }}
      onPointerMove={(event) => drag && setDrag([drag[0], xOf(event)])}
      onPointerCancel={() => setDrag(undefined)}
      onPointerUp={() => {
        if (right - left > DRAG_PX_MIN) onZoom({ from: axis.timeAt(left), to: axis.timeAt(right) });
        setDrag(undefined);
      }}
    >
      <Grid axis={axis} retries={[]} />
      {axis.pieces.map(label)}
      {axis.pieces.flatMap(ticksOf).map(({ ms, x }) => (
        <i key={x} style={{ left: x }}>
          {ms === 0 ? "0" : tickDuration(ms)}
        </i>
      ))}
      {retries.filter(isInside(axis)).map((at) => {
        const text = `Retried by an operator, ${dateTime(at)}`;
        return (
          <span key={at} class="run-retry" style={{ left: axis.x(at) }} role="img" aria-label={text} title={text}>
            <RotateCw />
          </span>
        );
      })}
      {drag && <span class="run-brush" style={{ left, width: right - left }} />}
    </div>
  );
}
