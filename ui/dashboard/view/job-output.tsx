/** A job's output, which grows while the job runs. */

import { useLayoutEffect, useRef } from "preact/hooks";
import { Card, Code } from "../../component/surfaces.tsx";
import { type Input, useRead } from "../api.ts";

/** How often the output refreshes while its job runs. */
const RUNNING_POLL_MS = 500;

/** Within this distance of the end, the view follows new output. */
const FOLLOW_PX = 40;

export function JobOutput({ isRunning, ...place }: Input<"output"> & { isRunning: boolean }) {
  const { data } = useRead("output", place, isRunning ? RUNNING_POLL_MS : undefined);
  const frame = useRef<HTMLDivElement>(null);
  const view = frame.current?.firstElementChild;
  // Measured before the new text is rendered.
  const wasAtEnd = !view || view.scrollHeight - view.scrollTop - view.clientHeight < FOLLOW_PX;
  useLayoutEffect(() => {
    const shown = frame.current?.firstElementChild;
    if (shown && wasAtEnd) shown.scrollTop = shown.scrollHeight;
  });
  if (data === undefined || data.rows.length === 0) return null;
  return (
    <Card title="Output" tools={data.isCut && <small>Only the end is shown</small>}>
      <div ref={frame}>
        <Code>
          {data.rows.map(({ step, text }, index) => (
            <div key={index}>
              {step !== undefined && <div class="muted">Step {step}</div>}
              {text}
            </div>
          ))}
        </Code>
      </div>
    </Card>
  );
}
