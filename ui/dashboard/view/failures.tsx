/** Blocked, retrying and dead jobs, grouped by cause. */

import type { ComponentChildren } from "preact";
import { Card, Empty } from "../../component/surfaces.tsx";
import { Entries } from "../../component/table.tsx";
import { type Output, useRead } from "../api.ts";
import { BulkDialog } from "../bulk-dialog.tsx";
import { Action, Subject } from "../dialog.tsx";
import { number, plural } from "../format.ts";
import { Loaded, skewMs, Time } from "../parts.tsx";
import { href } from "../route.ts";

type Groups = Output<"failures">["retrying"];
type Group = Groups["groups"][number];

type Kind = "blocked" | "retrying" | "dead";

/** The filter that selects the jobs of a group. */
function filterOf({ queue, cause }: Group, kind: Kind) {
  return kind === "blocked"
    ? ({ queue, cause, state: "scheduled", blocked: true } as const)
    : { queue, cause, state: kind };
}

function When({ group: { nextAttemptAt, stoppedCount, latest }, kind }: { group: Group; kind: Kind }) {
  if (kind === "dead")
    return (
      <>
        last seen <Time at={latest.finishedAt} />
      </>
    );
  if (stoppedCount > 0) return <b>retries have stopped for {number(stoppedCount)}</b>;
  const isDue = (nextAttemptAt ?? 0) < Date.now() + skewMs.value + 1000;
  return <>next attempt {isDue ? "is due" : <Time at={nextAttemptAt} />}</>;
}

function Entry({ group, kind, examined }: { group: Group; kind: Kind; examined: number }) {
  const { queue, cause, count, mayHaveMore, names, steps, latest } = group;
  const facts = [queue, names.join(", "), steps.length > 0 && `step ${steps.join(", ")}`];
  const filter = filterOf(group, kind);
  return (
    <div class="row">
      <div class={`tally ${kind === "blocked" ? "dead" : kind}`}>
        <b title={mayHaveMore ? "More jobs may have this cause. An action counts them all before it runs." : undefined}>
          {number(count) + (mayHaveMore ? "+" : "")}
        </b>
        <progress aria-label={`Share of ${kind} jobs`} max={examined} value={count} />
      </div>
      <div class="grow">
        <a data-row href={href("jobs", { ...filter, blocked: kind === "blocked" ? "only" : undefined })}>
          <strong>{cause}</strong>
        </a>
        <p>
          <small>
            {facts.filter(Boolean).join(" · ")} · <When group={group} kind={kind} />
          </small>
        </p>
      </div>
      <div class="row">
        <a class="button" href={href("job", { queue, id: latest.id })}>
          {kind === "dead" ? "Latest job" : "Open a job"}
        </a>
        {kind === "retrying" && <Action opens={<BulkDialog {...filter} change="promote" />}>Retry now</Action>}
        {kind === "blocked" && (
          <>
            <Action opens={<BulkDialog {...filter} change="promote" />}>Resume group</Action>
            <Action class="danger" opens={<BulkDialog {...filter} change="cancel" />}>
              Cancel group
            </Action>
          </>
        )}
        {kind === "dead" && (
          <>
            <Action opens={<BulkDialog {...filter} change="retry" />}>Retry group</Action>
            <Action class="danger" opens={<BulkDialog {...filter} change="remove" />}>
              Remove
            </Action>
          </>
        )}
      </div>
    </div>
  );
}

type CardProps = Groups & { title: string; kind: Kind; empty?: ComponentChildren };

/** Says which of the jobs the groups cover. */
function coverageOf({ examined, total, isWhole }: CardProps): string {
  const all = plural(total, "job");
  if (!isWhole) return `Still counting: ${number(examined)} of ${all} so far`;
  return examined === total ? all : `${all}, of which ${number(total - examined)} have causes too rare to group`;
}

function GroupCard(props: CardProps) {
  const { groups, groupCount, examined, kind, isWhole } = props;
  const unlisted = groups.reduce((left, { count }) => left - count, examined);
  return (
    <Card title={props.title} tools={<small>{coverageOf(props)}</small>}>
      <Entries rows={groups} keyOf={({ queue, cause }) => queue + cause} empty={isWhole && props.empty}>
        {(group) => (
          <Subject name={`Queue ${group.queue}`}>
            <Entry group={group} kind={kind} examined={examined} />
          </Subject>
        )}
      </Entries>
      {groupCount > groups.length && (
        <p class="card-foot muted">
          {plural(groupCount - groups.length, "smaller group")} with {plural(unlisted, "job")} not shown
        </p>
      )}
    </Card>
  );
}

/** Refreshes every ten seconds, because each read checks every range of dead jobs and recounts the other failures. */
export function Failures(props: { queue?: string }) {
  return (
    <Loaded of={useRead("failures", { queue: props.queue }, 10_000)}>
      {({ blocked, retrying, ...dead }) => (
        <>
          {blocked.groups.length > 0 && <GroupCard {...blocked} title="Blocked workflows by cause" kind="blocked" />}
          <GroupCard
            {...retrying}
            title="Retrying jobs by cause"
            kind="retrying"
            empty={<p class="entry muted">No {blocked.total > 0 && "other "}job or step waits for a retry.</p>}
          />
          <GroupCard
            {...dead}
            title="Dead jobs by cause"
            kind="dead"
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
