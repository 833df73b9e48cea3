/** A workflow's run: one line for each step on a shared time axis, and a pane for the selected line. */

import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import { plural } from "../format.ts";
import { Loaded, Time } from "../parts.tsx";
import { useParams } from "../route.ts";
import type { Blocked } from "../view/blocked-notice.tsx";
import { axisOf, idleGaps } from "./axis.ts";
import { Patterns } from "./bars.tsx";
import { Detail } from "./detail.tsx";
import { jobLine } from "./job-line.ts";
import { answerOf, isFinished, type Job, type Line, lacksName, linesIn } from "./line.ts";
import { filterOf, rowsOf } from "./rows.ts";
import { Grid, Ruler } from "./ruler.tsx";
import { PHASES, type Phase, type Run, type Span } from "./segments.ts";
import { Toolbar } from "./toolbar.tsx";
import { Tree } from "./tree.tsx";
import { type RunReading, useRun } from "./use-run.ts";

interface Props {
  queue: string;
  id: string;
  blocked?: Blocked;
}

type OnChild = (id: string, run: Run | undefined) => void;

/** Reads a called child while its line is open. */
function ChildReader({ queueName, id, onRead }: { queueName: string; id: string; onRead: OnChild }) {
  const { data } = useRun({ queue: queueName, id }, { isChild: true });
  useEffect(() => data && onRead(id, data.run), [data?.stamp]);
  return null;
}

function Legend({ lines }: { lines: Line[] }) {
  const used = new Set<Phase>();
  for (const { type, segments } of lines)
    if (type === "step" || type === "job") for (const { phase } of segments) used.add(phase);
  const phases = (Object.keys(PHASES) as Phase[]).filter((phase) => used.has(phase));
  return (
    <p class="run-legend">
      {phases.map((phase) => (
        <small key={phase} class={`run-swatch is-${phase}`}>
          {PHASES[phase]}
        </small>
      ))}
      {lines.some(({ step }) => step?.isCommit) && <small class="run-swatch is-commit">Commit</small>}
      {!!lines[0]?.job.run.retries.length && <small class="run-swatch is-retry">Retried by an operator</small>}
    </p>
  );
}

function Mailbox({ messages, messageCount, state, past }: Run) {
  return (
    <div class="card-foot">
      <strong>{plural(messageCount, "unread message")}</strong>
      {state === "dead" && !past && <p class="muted">Kept for a retry of this job, and deleted with it.</p>}
      {messages.map(({ number: key, name, sentAt }) => (
        <p key={key} class="row spread">
          <code class="clip">{name}</code>
          <small>
            <Time at={sentAt} />
          </small>
        </p>
      ))}
      {messageCount > messages.length && <p class="muted">and {messageCount - messages.length} more</p>}
    </div>
  );
}

/** The line with a little room on both sides, including its undo. */
function spanAround({ from, to, segments }: Line): Span {
  const end = segments.reduce((last, segment) => Math.max(last, segment.to), to);
  const room = Math.max(1, (end - from) / 50);
  return { from: from - room, to: end + room };
}

/** The lines of a run, with those of the children that have been read. A child that is gone is `undefined`. */
function useLines(job: Job, now: number) {
  const [children, setChildren] = useState<ReadonlyMap<string, Run | undefined>>(new Map());
  const isOver = isFinished(job.run) && [...children.values()].every((child) => !child || isFinished(child));
  const root = useMemo(() => jobLine(job, { now, children }), [job.run, children, isOver || now]);
  const lines = useMemo(() => linesIn(root), [root]);
  const onChild: OnChild = (id, run) => setChildren((old) => new Map(old).set(id, run));
  return { root, lines, children, onChild };
}

function useAxis(root: Line, isFolded: boolean) {
  const [zoom, setZoom] = useState<Span>();
  const [width, setWidth] = useState(0);
  const gaps = useMemo(() => idleGaps(zoom ?? root, root.segments), [root, zoom]);
  const axis = useMemo(() => axisOf(zoom ?? root, isFolded ? gaps : [], width), [gaps, isFolded, width]);
  return { axis, canFold: gaps.length > 0, isZoomed: zoom !== undefined, setZoom, setWidth };
}

function Waterfall({ queue, id, run, now, blocked, loadNames }: Props & Job & { now: number; loadNames: () => void }) {
  const [params, setParams] = useParams();
  const { step: chosen, steps: only, search, idle } = params;
  const { root, lines, children, onChild } = useLines({ queue, id, run }, now);
  const { axis, setZoom, setWidth, ...switches } = useAxis(root, idle !== "shown");
  const [toggled, setToggled] = useState<ReadonlyMap<string, boolean>>(new Map());
  // The answer is chosen once, so that a poll cannot move the selection.
  const key = useMemo(() => chosen ?? answerOf(root, blocked?.expected).key, [chosen]);
  const selected = useMemo(() => lines.find((line) => line.key === key) ?? root, [lines, key]);
  useLayoutEffect(() => {
    if (chosen === undefined && selected !== root) setParams({ step: key });
  }, [chosen]);
  const allRows = useMemo(
    () => rowsOf(root, { toggled, selected: key, filter: filterOf(only, search) }),
    [root, toggled, key, only, search],
  );
  // A row is left out until its name has arrived.
  const rows = useMemo(() => allRows.filter(({ line }) => !lacksName(line)), [allRows]);
  const needsNames = run.hasShortNames && (!!search || selected.key !== key || rows.length < allRows.length);
  useLayoutEffect(() => void (needsNames && loadNames()), [needsNames]);
  // Of a job that does not match its code, this is the stored step that was not called.
  const expected = blocked?.reason === "failing" ? undefined : blocked?.expected;
  const childId = selected.step?.child?.id ?? "";
  const facts = {
    isExpected: selected.key === expected,
    isChildGone: children.has(childId) && children.get(childId) === undefined,
  };
  const detail = useMemo(() => <Detail line={selected} {...facts} />, [selected, ...Object.values(facts)]);
  const legend = useMemo(() => <Legend lines={lines} />, [lines]);
  const retries = run.retries.map((at) => run.addedAt + at);
  const onZoom = () => setZoom(switches.isZoomed ? undefined : spanAround(selected));
  return (
    <section class="card run">
      <Toolbar {...switches} lines={lines} selected={selected} onZoom={onZoom} params={params} setParams={setParams} />
      <div class="run-body">
        <div class="run-main">
          <Tree
            rows={rows}
            axis={axis}
            selected={selected}
            expected={expected}
            childCount={children.size}
            onSelect={(line) => setParams({ step: line.key })}
            onToggle={(line, isOpen) => setToggled(new Map(toggled).set(line.key, isOpen))}
            onZoom={onZoom}
          >
            <div class="run-head">
              <small class="run-name">Step</small>
              <small class="run-work">Work</small>
              <Ruler axis={axis} retries={retries} onWidth={setWidth} onZoom={setZoom} />
            </div>
            <Grid axis={axis} retries={retries} />
          </Tree>
          {legend}
        </div>
        {detail}
      </div>
      {run.messageCount > 0 && <Mailbox {...run} />}
      <Patterns />
      {rows.map(({ line: { step, key: own }, isOpen }) =>
        isOpen && step?.child ? <ChildReader key={own + step.child.id} {...step.child} onRead={onChild} /> : null,
      )}
    </section>
  );
}

export function RunView({ reading, ...props }: Props & { reading: RunReading }) {
  return (
    <Loaded of={reading}>
      {({ run, now }) => run && <Waterfall {...props} run={run} now={now} loadNames={reading.loadNames} />}
    </Loaded>
  );
}
