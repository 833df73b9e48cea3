/** The head of the run view: a summary, the search, the filters and the switches of the axis. */

import { ZoomIn } from "lucide-preact";
import { useMemo } from "preact/hooks";
import { Action } from "../dialog.tsx";
import { lasting, number, plural } from "../format.ts";
import type { Params } from "../route.ts";
import { SendForm } from "../view/step-forms.tsx";
import { isFinished, type Line } from "./line.ts";
import { FILTERS } from "./rows.ts";

/** A worker reports this many of its running functions. */
const RUNNING_LISTED_MAX = 20;

const FILTER_LABELS = { failures: "Failures", waiting: "Waiting" };

function Headline({ root }: { root: Line }) {
  const { steps, permits, state, isRestarted } = root.job.run;
  const running = steps.filter((step) => step.running !== undefined).length;
  const count = plural(steps.filter(({ kind }) => kind !== "undo" && kind !== "race").length, "step");
  const parts = [
    isRestarted ? `${count} since it restarted` : `${count} in ${lasting(root.to - root.from)}`,
    running > 0 && `${number(running)}${running < RUNNING_LISTED_MAX ? "" : " or more"} running`,
    ...permits.map(({ limiter, count: waiting }) => `${number(waiting)} waiting for ${limiter}`),
  ];
  const hint = state === "active" ? "A step appears once it has run for a second, or has ended." : undefined;
  return (
    <div class="row">
      <h2>Run</h2>
      <small title={hint}>{parts.filter(Boolean).join(" · ")}</small>
    </div>
  );
}

interface ToolbarProps {
  /** All lines, starting with the job's. */
  lines: Line[];
  selected: Line;
  canFold: boolean;
  isZoomed: boolean;
  onZoom: () => void;
  params: Params;
  setParams: (changes: Params) => void;
}

export function Toolbar({ lines, selected, canFold, isZoomed, onZoom, params, setParams }: ToolbarProps) {
  const root = lines[0] as Line;
  const { queue, id, run } = root.job;
  const { steps: only, search, idle } = params;
  const isFolded = idle !== "shown";
  const counts = useMemo(
    () =>
      (["failures", "waiting"] as const).map(
        (name) => [name, lines.filter(FILTERS[name]).reduce((sum, { count = 1 }) => sum + count, 0)] as const,
      ),
    [lines],
  );
  // The pane of a pending wait has a button of its own.
  const isGoingOn = !isFinished(run) && !run.isEnding && run.seen.phase !== "cancelling";
  const canSend = isGoingOn && !(selected.step?.kind === "wait" && selected.status === "waiting");
  const open = run.steps.filter(({ state, decided }) => state === "waiting" && decided === undefined);
  const awaited = [...new Set(open.flatMap((step) => step.for ?? []))];
  return (
    <div class="card-head row spread">
      <Headline root={root} />
      <div class="row run-tools">
        <input
          type="search"
          aria-label="Step or error"
          placeholder="Step or error"
          value={search ?? ""}
          onInput={(event) => setParams({ search: event.currentTarget.value })}
        />
        {counts.map(
          ([name, count]) =>
            (count > 0 || only === name) && (
              <button
                key={name}
                type="button"
                aria-pressed={only === name}
                onClick={() => setParams({ steps: only === name ? undefined : name })}
              >
                {FILTER_LABELS[name]} <small>{number(count)}</small>
              </button>
            ),
        )}
        {canFold && (
          <button type="button" aria-pressed={isFolded} onClick={() => setParams({ idle: isFolded ? "shown" : "" })}>
            Fold idle time
          </button>
        )}
        <button
          type="button"
          aria-label={isZoomed ? undefined : "Zoom to the selection"}
          title="Zoom (z)"
          onClick={onZoom}
        >
          {isZoomed ? "Reset zoom" : <ZoomIn />}
        </button>
        {canSend && <Action opens={<SendForm queue={queue} id={id} run={run} names={awaited} />}>Send message</Action>}
      </div>
    </div>
  );
}
