/** Retrying and dead jobs, grouped by cause. */

import type { ComponentChildren } from "preact";
import { Card, Empty } from "../../component/surfaces.tsx";
import { type Output, useRead } from "../api.ts";
import { BulkDialog } from "../bulk-dialog.tsx";
import { Action } from "../dialog.tsx";
import { number, plural } from "../format.ts";
import { Loaded, skewMs, Time } from "../parts.tsx";
import { href } from "../route.ts";

type Groups = Output<"failures">["retrying"];
type Group = Groups["groups"][number];

function Entry({ group, state, examined }: { group: Group; state: "retrying" | "dead"; examined: number }) {
  const { queue, cause, count, names, steps, codes, nextAttemptAt, latest } = group;
  const facts = [queue, names.join(", "), steps.length > 0 && `step ${steps.join(", ")}`, codes.join(", ")];
  return (
    <div class="entry row">
      <div class={`tally ${state}`}>
        <b>{number(count)}</b>
        <progress aria-label={`Share of ${state} jobs`} max={examined} value={count} />
      </div>
      <div class="grow">
        <a data-row href={href("jobs", { queue, state, cause })}>
          <strong>{cause}</strong>
        </a>
        <p>
          <small>
            {facts.filter(Boolean).join(" · ")} · {state === "dead" ? "last seen" : "next attempt"}{" "}
            {state === "retrying" && (nextAttemptAt ?? 0) < Date.now() + skewMs.value + 1000 ? (
              "is due"
            ) : (
              <Time at={state === "dead" ? latest.finishedAt : nextAttemptAt} />
            )}
          </small>
        </p>
      </div>
      <div class="row">
        <a class="button" href={href("job", { queue, id: latest.id })}>
          {state === "dead" ? "Latest job" : "Open a job"}
        </a>
        {state === "retrying" ? (
          <Action opens={<BulkDialog queue={queue} state={state} cause={cause} change="promote" />}>Retry now</Action>
        ) : (
          <>
            <Action opens={<BulkDialog queue={queue} state={state} cause={cause} change="retry" />}>Retry group</Action>
            <Action class="danger" opens={<BulkDialog queue={queue} state={state} cause={cause} change="remove" />}>
              Remove
            </Action>
          </>
        )}
      </div>
    </div>
  );
}

function GroupCard(props: Groups & { title: string; state: "retrying" | "dead"; empty: ComponentChildren }) {
  const { groups, groupCount, examined, total, state } = props;
  const tools = (
    <small>
      {examined < total && `The latest ${number(examined)} of `}
      {plural(total, "job")}
    </small>
  );
  return (
    <Card title={props.title} tools={tools}>
      {groups.length === 0 && props.empty}
      {groups.map((group) => (
        <Entry key={group.queue + group.cause} group={group} state={state} examined={examined} />
      ))}
      {groupCount > groups.length && (
        <p class="card-foot muted">{plural(groupCount - groups.length, "smaller group")} not shown</p>
      )}
    </Card>
  );
}

export function Failures(props: { queue?: string }) {
  return (
    <Loaded of={useRead("failures", { queue: props.queue }, 10_000)}>
      {({ retrying, ...dead }) => (
        <>
          <GroupCard
            {...retrying}
            title="Retrying jobs by cause"
            state="retrying"
            empty={<p class="entry muted">No job or step waits for a retry.</p>}
          />
          <GroupCard
            {...dead}
            title="Dead jobs by cause"
            state="dead"
            empty={
              <Empty title="No failed jobs">
                Jobs that run out of attempts are grouped here by their error. Cancelled jobs are left out.
              </Empty>
            }
          />
        </>
      )}
    </Loaded>
  );
}
