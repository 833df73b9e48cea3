/** Time series charts. The legend shows the values under the pointer. */

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { useStore } from "./store.ts";
import { Card } from "./surfaces.tsx";
import { theme } from "./theme.tsx";

const COLOURS = { good: "#14b881", bad: "#f4506c", warn: "#eda12f", active: "#3b9cf5", pending: "#8177f5" };
const HEIGHT = 190;
const POINTS_MIN = 15;

interface Props<Point> {
  title: string;
  points: readonly Point[];
  series: [label: string, tone: keyof typeof COLOURS, value: (point: Point) => number | undefined][];
  format: (value: number) => string;
  /** Draws one stacked bar per minute instead of lines. */
  bars?: boolean;
  /** Replaces a chart that has no value above 0. */
  empty?: string;
}

function tickLabel(at: number, stepMs: number): string {
  const date = new Date(at);
  // Among ticks that are hours apart, midnight tells which day it is.
  if (stepMs >= 3_600_000 && date.getHours() === 0)
    return date.toLocaleDateString("en", { month: "short", day: "numeric" });
  return date.toTimeString().slice(0, stepMs < 60_000 ? 8 : 5);
}

function fade({ ctx }: uPlot, colour: string): CanvasGradient {
  const gradient = ctx.createLinearGradient(0, 0, 0, ctx.canvas.height);
  gradient.addColorStop(0, `${colour}48`);
  gradient.addColorStop(0.85, `${colour}00`);
  return gradient;
}

function options<Point>({ series, format, bars }: Props<Point>, isDark: boolean): Omit<uPlot.Options, "width"> {
  const axis = { stroke: isDark ? "#9da2b8" : "#5c6175", font: "11px Inter, sans-serif", ticks: { show: false } };
  return {
    height: HEIGHT,
    ms: 1,
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    scales: {
      x: { range: (_, min, max) => (bars ? [min - 30_000, max + 30_000] : [Math.min(min, max - 10_000), max]) },
      y: { range: (_, _min, max) => [0, Math.max(1, max * 1.15)] },
    },
    axes: [
      {
        ...axis,
        size: 28,
        space: 80,
        grid: { show: false },
        values: (_, ticks, _axis, _space, step) => ticks.map((at) => tickLabel(at, step)),
      },
      {
        ...axis,
        size: 56,
        grid: { stroke: isDark ? "#232634" : "#eeeff4", width: 1 },
        values: (_, ticks) => ticks.map(format),
      },
    ],
    series: [
      {},
      ...series.map(([, tone], index) => ({
        stroke: COLOURS[tone],
        // Overlapping fills would blend into a colour that no series has.
        fill: bars ? COLOURS[tone] : (plot: uPlot) => (index === 0 ? fade(plot, COLOURS[tone]) : "transparent"),
        width: bars ? 0 : 1.75,
        spanGaps: true,
        points: {
          show: (plot: uPlot, at: number) =>
            !bars && Array.from(plot.data[at] ?? []).filter((value) => value !== null).length === 1,
        },
        paths: bars ? uPlot.paths.bars?.({ size: [0.68, 24], radius: 0.25 }) : uPlot.paths.spline?.(),
      })),
    ],
  };
}

export function Chart<Point extends { atMs: number }>(props: Props<Point>) {
  const { title, points, series, format, empty = "No jobs finished in this period" } = props;
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>();
  const [hovered, setHovered] = useState(-1);
  const isDark = useStore(theme) === "dark";
  useLayoutEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    const hooks = { setCursor: [({ cursor }: uPlot) => setHovered(cursor.idx ?? -1)] };
    const chart = new uPlot({ ...options(props, isDark), width: element.clientWidth, hooks }, undefined, element);
    const observer = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    plot.current = chart;
    return () => {
      observer.disconnect();
      chart.destroy();
    };
  }, [isDark]);
  useLayoutEffect(() => {
    // Later bars are drawn over earlier ones, so each includes the height of those after it.
    const stacked = (point: Point, from: number) =>
      series.slice(from).reduce((sum, [, , value]) => sum + (value(point) ?? 0), 0);
    plot.current?.setData([
      points.map(({ atMs }) => atMs),
      ...series.map(([, , value], at) =>
        points.map((point) => (props.bars ? stacked(point, at) : (value(point) ?? null))),
      ),
    ]);
  }, [points, isDark]);
  const point = points[hovered];
  const legend = series.map(([label, tone, valueOf]) => {
    const value = point && valueOf(point);
    return (
      <small key={label} class="dot" style={{ "--fill": COLOURS[tone] }}>
        {label} {value !== undefined && <strong>{format(value)}</strong>}
      </small>
    );
  });
  const isEmpty = !points.some((each) => series.some(([, , valueOf]) => (valueOf(each) ?? 0) > 0));
  return (
    <Card title={title} tools={legend}>
      <div
        class="chart"
        ref={box}
        data-hint={isEmpty ? empty : undefined}
        data-time={
          point && new Date(point.atMs).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "medium" })
        }
        role="img"
        aria-label={`Chart: ${title}`}
      />
    </Card>
  );
}

export function Sparkline({ values }: { values: readonly number[] }) {
  const max = Math.max(1, ...values);
  const points = values
    .map((value, at) => `${(at * 120) / Math.max(1, values.length - 1)},${23 - (value / max) * 21}`)
    .join(" ");
  return (
    <svg class="sparkline" aria-hidden="true">
      <polygon points={`0,24 ${points} 120,24`} />
      <polyline points={points} />
    </svg>
  );
}

/** Drops the points before the first activity, so that a short history fills its chart. */
export function sinceFirst<Point>(points: readonly Point[], isActive: (point: Point) => boolean): Point[] {
  return points.slice(Math.max(0, Math.min(points.findIndex(isActive), points.length - POINTS_MIN)));
}
