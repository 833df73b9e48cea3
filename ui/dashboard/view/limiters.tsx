/** The limiters that a queue's jobs wait for. */

import { Badge, Card } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { type Output, useRead } from "../api.ts";
import { duration, exactDuration, number } from "../format.ts";
import { href } from "../route.ts";

type Limiter = Output<"limiters">[number];

function Holders({ status }: Limiter) {
  if (status === undefined) return <span class="muted">Unknown</span>;
  const { held, holders, pausedMs } = status;
  return (
    <div class="row">
      {pausedMs > 0 && <Badge tone="warn">Paused for {duration(pausedMs)}</Badge>}
      {holders.map(({ queue, jobId }) => (
        <a key={queue + jobId} class="link" href={href("job", { queue, id: jobId })} title={`In the queue ${queue}`}>
          <code>{jobId}</code>
        </a>
      ))}
      {held > holders.length && <span class="muted">{number(held - holders.length)} more</span>}
      {held === 0 && pausedMs === 0 && <span class="muted">No job</span>}
    </div>
  );
}

function Allowance({ limit, left, size }: { limit: string; left: number; size: number }) {
  return (
    <div class="allowance">
      <span class="row spread">
        {limit}
        <span class={left === 0 ? "toned warn" : "muted"}>{number(left)} left</span>
      </span>
      <progress aria-label={`Used of ${limit}`} max={size} value={size - left} />
    </div>
  );
}

function Limits({ limits, status }: Limiter) {
  if (limits === undefined || status === undefined) return <span class="muted">Unknown</span>;
  const { concurrency, rates } = limits;
  return (
    <>
      {concurrency !== undefined && (
        <Allowance
          limit={`${number(concurrency)} at once`}
          left={Math.max(0, concurrency - status.held)}
          size={concurrency}
        />
      )}
      {rates.map(({ max, duration: ms, algorithm, burst, remaining }) => (
        <Allowance
          key={algorithm + ms}
          limit={`${number(max)} per ${exactDuration(ms)}${burst ? `, bursts of ${number(burst)}` : ""}`}
          left={remaining}
          size={burst ?? max}
        />
      ))}
    </>
  );
}

/** Shows nothing while no job waits for a permit. */
export function Limiters({ queue }: { queue: string }) {
  const limiters = useRead("limiters", { queue }).data ?? [];
  if (limiters.length === 0) return null;
  return (
    <Card title="Limiters that jobs wait for">
      <Table
        stacks
        rows={limiters}
        keyOf={({ name, key }) => JSON.stringify([name, key])}
        columns={[
          [
            "Limiter",
            ({ name, key }) => (
              <a href={href("jobs", { queue, state: "scheduled", waitsFor: name })}>
                <strong class="clip">{name}</strong>
                {key !== undefined && <small class="clip">{key}</small>}
              </a>
            ),
            "fill",
          ],
          ["Limits", (limiter) => Limits(limiter), "whole"],
          ["Held by", (limiter) => Holders(limiter), "whole"],
          ["Waiting here", ({ waiting }) => number(waiting), "number"],
          ["In all queues", ({ status, waiting }) => status && number(Math.max(waiting, status.waiting)), "number"],
        ]}
      />
    </Card>
  );
}
