/** The limiters that a queue's jobs wait for. */

import { Badge, Card } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { type Output, useRead } from "../api.ts";
import { duration, number } from "../format.ts";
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
          ["Held by", (limiter) => Holders(limiter), "wide"],
          ["Waiting here", ({ waiting }) => number(waiting), "number"],
          ["In all queues", ({ status, waiting }) => status && number(Math.max(waiting, status.waiting)), "number"],
        ]}
      />
    </Card>
  );
}
