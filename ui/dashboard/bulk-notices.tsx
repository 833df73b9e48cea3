/** What the dialog of a bulk action says about its jobs, and about the others that it affects. */

import { ExplainState, Notice } from "../component/surfaces.tsx";
import type { Input } from "./api.ts";
import { type Affected, type Skipped, totalOf } from "./bulk-count.ts";
import { dateTime, number, plural, SHOWN_STATES, WAIT_KINDS } from "./format.ts";
import { href } from "./route.ts";

/** Why an action skips a job. */
const SKIPS = {
  changed: "The job has run, ended or changed meanwhile, or the action does not apply to it.",
  cancelled: "The job was cancelled.",
  clean_up_failed: "The workflow's clean-up failed.",
  failed_rerun: "The workflow had completed, and its rerun has failed. Rerun it from a step.",
  has_messages: "The retry could discard messages that the workflow has received.",
  mailbox_full: "The messages to redeliver do not fit into the mailbox.",
  no_step: "The job has not reached that step.",
  rejected: "The workflow has given up, and has run its undos.",
  out_of_order: "The workflow's messages could be handled out of order.",
  rolled_back: "The workflow may have rolled back its work.",
  superseded: "Newer data has been added with its deduplication ID.",
  undo_owed:
    "Its clean-up has failed or has yet to run, or an undo or a shield has added it. A refund may still be owed.",
};

export function SkipNotice({ skipped, verb }: { skipped: Skipped; verb: string }) {
  const rows = Object.entries(skipped).filter(([, count]) => count > 0);
  if (rows.length === 0) return null;
  return (
    <Notice tone="warn" title={`${verb} ${plural(totalOf(skipped), "job")}`}>
      {rows.map(([reason, count]) => (
        <p key={reason}>
          {plural(count, "job")}: {SKIPS[reason as keyof typeof SKIPS]}
        </p>
      ))}
      <p>
        {rows.some(([reason]) => reason !== "undo_owed" && reason !== "changed") &&
          "This includes the parents and children of such jobs. "}
        Each job's own page says what you can do.
      </p>
    </Notice>
  );
}

const AFFECTED: Record<Affected["kind"], [verb: string, noun: string, text: string]> = {
  parent_dies: ["fails", "parent", "A parent dies without a child that it requires."],
  workflow_fails: ["affects", "workflow", "A workflow sees its child fail. It can then fail too, and run its undos."],
  parent_goes_on: ["affects", "parent", "A parent that does not require its child runs without that result."],
  child_cancelled: ["cancels", "child job", "A workflow's children are cancelled with it, and so are their own."],
  child_retried: ["retries", "child job", "A parent's dead children run again with it."],
};

const LINKS_MAX = 3;

export function AffectedNotices({ jobs }: { jobs: readonly Affected[] }) {
  const notices = [...Map.groupBy(jobs, ({ kind }) => kind)].map(([kind, own]) => {
    const [verb, noun, text] = AFFECTED[kind];
    const named = own.filter(({ queue }) => queue !== undefined).slice(0, LINKS_MAX);
    return (
      <Notice key={kind} tone="warn" title={`This also ${verb} ${plural(own.length, noun)}`}>
        <p>{text}</p>
        {named.map(({ id, queue, lane }) => (
          <p key={id}>
            <a class="link" href={href("job", { queue, id })} target="_blank" rel="noreferrer">
              <code>{id}</code>
            </a>{" "}
            in {queue}
            {lane !== undefined && `, lane ${lane}`}
          </p>
        ))}
        {named.length > 0 && own.length > named.length && <p>and {number(own.length - named.length)} more</p>}
      </Notice>
    );
  });
  return <>{notices}</>;
}

/** The filter that selects the jobs. */
export function Scope(props: Input<"jobs">) {
  return (
    <div class="card">
      <ExplainState
        of={{
          Queue: props.queue,
          State: props.state ? SHOWN_STATES[props.state] : "Unfinished and dead",
          ID: props.id,
          Name: props.name,
          Lane: props.lane,
          Tag: props.tag,
          Error: props.cause ?? props.error,
          Payload: props.payload,
          Step: props.step,
          "Kind of wait": props.waitKind && WAIT_KINDS[props.waitKind],
          "Waits for": props.waitsFor,
          "Clean-up": props.cleanUp,
          From: props.since && dateTime(props.since),
          Until: props.until && dateTime(props.until),
          Blocked: props.blocked && "Yes",
          Only: props.retrying && "Jobs waiting for a retry",
        }}
      />
    </div>
  );
}
