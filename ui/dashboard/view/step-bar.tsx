/** Draws when a step ran, on a time axis that all the steps of a page share. */

import type { Output } from "../api.ts";
import { dateTime } from "../format.ts";

type Page = Output<"steps">;
type Step = Page["rows"][number];

export interface Span {
  from: number;
  to: number;
}

/** A step that is still open lasts until now. One that was left unfinished has no known end. */
export function endOf(step: Step, { state, now }: Page): number | undefined {
  return step.state === "waiting" && state !== "dead" && state !== "completed" ? now : step.finishedAt;
}

export function axisOf(page: Page): Span {
  const times = page.rows.flatMap((step) => [step.startedAt, endOf(step, page) ?? step.startedAt]);
  return { from: Math.min(...times), to: Math.max(...times) };
}

/** Work is solid and waiting is striped. A function that was retried shows each stored failure on top. */
export function StepBar({ step, end, axis }: { step: Step; end: number | undefined; axis: Span }) {
  const { kind, startedAt, dueAt, limiter, failures } = step;
  const percent = (ms: number) => `${(100 * Math.max(0, ms)) / Math.max(1, axis.to - axis.from)}%`;
  const place = ({ from, to }: Span) => ({ "--from": percent(from - axis.from), "--length": percent(to - from) });
  const isWork = (kind === "run" || kind === "undo") && dueAt === undefined && limiter === undefined;
  return (
    <div class="step-track" title={`Started ${dateTime(startedAt)}`} aria-hidden="true">
      <span class={isWork ? "step-bar" : "step-bar idle"} style={place({ from: startedAt, to: end ?? startedAt })} />
      {failures
        .filter((failure) => failure.startedAt >= startedAt)
        .map((failure, at) => (
          <span key={at} class="step-bar bad" style={place({ from: failure.startedAt, to: failure.finishedAt })} />
        ))}
    </div>
  );
}
