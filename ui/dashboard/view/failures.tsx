/** Dead jobs grouped by cause. */

import { Card, Empty } from "../../component/surfaces.tsx";
import { useRead } from "../api.ts";
import { BulkDialog } from "../bulk-dialog.tsx";
import { Action } from "../dialog.tsx";
import { number, plural } from "../format.ts";
import { Loaded, Time } from "../parts.tsx";
import { href } from "../route.ts";

export function Failures(props: { queue?: string }) {
  return (
    <Loaded of={useRead("failures", { queue: props.queue }, 10_000)}>
      {({ groups, groupCount, examined, total }) => (
        <Card
          title="Dead jobs by cause"
          tools={
            <small>
              {examined < total && `The latest ${number(examined)} of `}
              {plural(total, "job")}
            </small>
          }
        >
          {groups.length === 0 && (
            <Empty title="No dead jobs">Jobs that run out of attempts are grouped here by their error.</Empty>
          )}
          {groups.map(({ queue, cause, count, names, latest }) => (
            <div key={queue + cause} class="entry row">
              <div class="tally">
                <b>{number(count)}</b>
                <progress aria-label="Share of dead jobs" max={examined} value={count} />
              </div>
              <div class="grow">
                <a data-row href={href("jobs", { queue, state: "dead", cause })}>
                  <strong>{cause}</strong>
                </a>
                <p>
                  <small>
                    {queue} · {names.join(", ")} · last seen <Time at={latest.finishedAt} />
                  </small>
                </p>
              </div>
              <div class="row">
                <a class="button" href={href("job", { queue, id: latest.id })}>
                  Latest job
                </a>
                <Action opens={<BulkDialog queue={queue} state="dead" cause={cause} change="retry" />}>
                  Retry group
                </Action>
                <Action class="danger" opens={<BulkDialog queue={queue} state="dead" cause={cause} change="remove" />}>
                  Remove
                </Action>
              </div>
            </div>
          ))}
          {groupCount > groups.length && (
            <p class="card-foot muted">{plural(groupCount - groups.length, "smaller group")} not shown</p>
          )}
        </Card>
      )}
    </Loaded>
  );
}
