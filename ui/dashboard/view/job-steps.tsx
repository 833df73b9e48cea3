/** The timeline of a job's steps, oldest first. */

import { useEffect, useState } from "preact/hooks";
import { Badge, Card } from "../../component/surfaces.tsx";
import { type Input, type Output, useRead } from "../api.ts";
import { Action } from "../dialog.tsx";
import { byteSize, dateTime, duration, number, plural } from "../format.ts";
import { FilterTabs, Loaded, SearchBox, Time } from "../parts.tsx";
import { href, hrefWith, useView } from "../route.ts";
import type { Blocked } from "./blocked-notice.tsx";
import { Content } from "./job-content.tsx";
import { ErrorTree } from "./job-history.tsx";
import { axisOf, endOf, type Span, StepBar } from "./step-bar.tsx";
import { EndSleepForm, RetryFromStepForm, SendForm } from "./step-forms.tsx";

type Page = Output<"steps">;
type Step = Page["rows"][number];
type Filter = NonNullable<Input<"steps">["only"]>;
interface Place {
  queue: string;
  id: string;
  blocked?: Blocked;
}
type StepProps = Place & { step: Step; state: string };

const FILTERS: Record<Filter, string> = { all: "All", waiting: "Waiting", failures: "With failures" };
const WAITS: Partial<Record<Step["kind"], string>> = { run: "Retrying", undo: "Retrying", sleep: "Sleeping" };
const ENDS = {
  completed: ["Completed", "good"],
  timed_out: ["Timed out", "warn"],
  failed: ["Failed", "bad"],
  cancelled: ["Cancelled", "awaiting_children"],
} as const;

const isFinished = (state: string) => state === "dead" || state === "completed";

const isPartial = ({ counts, rows }: Page) => counts.all > rows.length;

function statusOf({ step, state }: StepProps): readonly [label: string, tone: string] {
  if (step.state === "completed" && step.kind === "undo") return ["Undone", "good"];
  if (step.state !== "waiting") return ENDS[step.state];
  // The handler ended without it, as after a race that it lost.
  if (isFinished(state)) return ["Unfinished", ""];
  if (step.runningSince !== undefined) return ["Running", "active"];
  if (step.limiter !== undefined) return ["Waiting for a permit", "warn"];
  // A step with an undo is stored when it starts.
  if (isFunction(step) && step.dueAt === undefined) return ["Started", "active"];
  return [WAITS[step.kind] ?? "Waiting", "warn"];
}

const isFunction = ({ kind }: Step) => kind === "run" || kind === "undo";

/** Whether the handler named it, so that a retry can start from it. */
const isNamed = ({ kind }: Step) => kind !== "undo" && kind !== "children" && kind !== "restart";

function titleOf({ name, kind }: Step): string {
  if (kind === "children") return "Wait for children";
  return kind === "undo" ? `Undo ${name}` : kind === "restart" ? "Restart" : name;
}

/** What the step waits for, or what ended it. */
function Subject({ step: { kind, dueAt, child, message, winner, limiter, for: names = [] }, state }: StepProps) {
  const due = dueAt !== undefined && !isFinished(state) && <Time at={dueAt} />;
  if (winner !== undefined)
    return (
      <p class="muted">
        Won by <code>{winner}</code>.
      </p>
    );
  if (message !== undefined)
    return (
      <p class="muted">
        Received <code>{message}</code>.
      </p>
    );
  if (limiter !== undefined)
    return (
      <p class="muted">
        Limiter <code>{limiter}</code>.
      </p>
    );
  if (kind === "wait")
    return (
      <p class="muted">
        Accepts <code>{names.join(", ")}</code>.{due && <> Times out {due}.</>}
      </p>
    );
  if (child !== undefined)
    return (
      <p class="muted">
        Called{" "}
        <a class="link" href={href("job", { queue: child.queueName, id: child.id })}>
          <code>{child.id}</code>
        </a>{" "}
        in the queue {child.queueName}.
      </p>
    );
  return due ? (
    <p class="muted">
      {kind === "run" || kind === "undo" ? "Next attempt" : "Ends"} {due}.
    </p>
  ) : null;
}

/** Only the latest attempts are stored. A manual retry keeps them, and restarts the count. */
function Failures({ failures, state, attempts }: Step) {
  const failed = attempts - Number(state === "completed");
  const list = failures.map(({ startedAt, finishedAt, error }, at) => {
    const attempt = failed - failures.length + at + 1;
    return (
      <div key={at} class="cause">
        <small>
          {attempt > 0 ? `Attempt ${attempt}` : "An attempt before the manual retry"} failed after{" "}
          {duration(finishedAt - startedAt)} · <Time at={finishedAt} />
        </small>
        <ErrorTree error={error} />
      </div>
    );
  });
  const latest = state === "completed" ? undefined : list.pop();
  return (
    <>
      {list.length > 0 && (
        <details>
          <summary>{plural(list.length, latest ? "earlier failure" : "failure")}</summary>
          {list}
        </details>
      )}
      {latest}
    </>
  );
}

/** The whole value is read when it is opened. */
function Result({ queue, id, step: { name, excerpt, resultBytes = 0, finishedAt }, state }: StepProps) {
  const [isOpen, setIsOpen] = useState(false);
  return (
    <details class="step-result" onToggle={(event) => setIsOpen(event.currentTarget.open)}>
      <summary>{excerpt ? <code>{excerpt}</code> : `Result of ${byteSize(resultBytes)}`}</summary>
      {isOpen && <Content key={finishedAt} queue={queue} id={id} field="result" step={name} state={state} />}
    </details>
  );
}

function StepAction({ queue, id, step, state, blocked }: StepProps) {
  const target = { queue, id, step: step.name };
  if (state === "dead" || state === "completed")
    return isNamed(step) ? (
      <Action class="small" opens={<RetryFromStepForm {...target} state={state} />}>
        Retry from here
      </Action>
    ) : null;
  if (step.state !== "waiting" || step.limiter !== undefined) return null;
  if (step.kind === "wait")
    return (
      <Action class="small primary" opens={<SendForm queue={queue} id={id} names={step.for ?? []} />}>
        Send message
      </Action>
    );
  const label = step.kind === "sleep" ? "End sleep" : "End backoff";
  // Promoting a blocked job only tries it again.
  return state === "scheduled" && !blocked && (step.kind === "sleep" || isFunction(step)) ? (
    <Action class="small" opens={<EndSleepForm {...target} label={label} />}>
      {label}
    </Action>
  ) : null;
}

function StepMoment({ end, axis, ...props }: StepProps & { end: number | undefined; axis: Span }) {
  const { step, blocked } = props;
  const { kind, attempts, startedAt, finishedAt } = step;
  const [label, tone] = statusOf(props);
  const details = [
    kind,
    attempts > 1 && plural(attempts, "attempt"),
    finishedAt !== undefined && duration(finishedAt - startedAt),
  ];
  return (
    <li class={`moment ${tone}`}>
      <div class="row">
        <div class="row grow">
          <strong>{titleOf(step)}</strong>
          <Badge>{label}</Badge>
          {blocked?.expected === step.name && kind !== "undo" && <Badge tone="bad">Not called by this code</Badge>}
          <small>
            {details.map((detail) => detail && `${detail} · `)}
            {step.state === "waiting" && end !== undefined ? (
              `${duration(end - startedAt)} so far`
            ) : (
              <Time at={startedAt} />
            )}
          </small>
        </div>
        <StepAction {...props} />
      </div>
      <StepBar step={step} end={end} axis={axis} />
      <Failures {...step} />
      <Subject {...props} />
      {step.resultBytes !== undefined && isNamed(step) && <Result {...props} />}
    </li>
  );
}

function Mailbox({ messages, messageCount, state }: Page) {
  return (
    <div class="card-foot">
      <strong>{plural(messageCount, "unread message")}</strong>
      {state === "dead" && <p class="muted">Kept for a retry of this job, and deleted with it.</p>}
      {messages.map(({ number: key, name, sentAt }) => (
        <p key={key} class="row spread">
          <code class="clip">{name}</code>
          <small>
            <Time at={sentAt} />
          </small>
        </p>
      ))}
    </div>
  );
}

function StepPager({ rows, offset, earlier, later, total }: Page) {
  const links = [
    earlier !== undefined && ["First", "0"],
    earlier !== undefined && ["Earlier", String(earlier)],
    later !== undefined && ["Later", String(later)],
    later !== undefined && ["Latest", ""],
  ].filter((link) => link !== false);
  return (
    <nav class="entry row steps-pager" aria-label="Step pages">
      <small class="grow">
        {number(offset + 1)} to {number(offset + rows.length)} of {number(total)}
      </small>
      {links.map(([label, to]) => (
        <a key={label} class="button small" href={hrefWith({ offset: to })}>
          {label}
        </a>
      ))}
    </nav>
  );
}

function StepList({ page, only, ...place }: Place & { page: Page; only: Filter }) {
  const { rows, state, counts, total, later } = page;
  const isRunning =
    state === "active" &&
    later === undefined &&
    total === counts.all &&
    !rows.some((step) => step.state === "waiting" && isFunction(step));
  const axis = axisOf(page);
  const choices = Object.entries(FILTERS).map(
    ([one, label]) => [one, `${label} (${number(counts[one as Filter])})`] as const,
  );
  return (
    <>
      {(isPartial(page) || only !== "all") && (
        <FilterTabs name="steps" label="Step filter" current={only} choices={Object.fromEntries(choices)} />
      )}
      {total > rows.length && <StepPager {...page} />}
      {rows.length > 0 && (
        <small class="row spread step-axis">
          <span>{dateTime(axis.from)}</span>
          <span>+{duration(axis.to - axis.from)}</span>
        </small>
      )}
      {rows.length === 0 && !isRunning ? (
        <p class="pad muted">No steps to show.</p>
      ) : (
        <ol class="timeline">
          {rows.map((step) => (
            <StepMoment
              key={`${step.kind} ${step.name}`}
              {...place}
              step={step}
              state={state}
              end={endOf(step, page)}
              axis={axis}
            />
          ))}
          {isRunning && (
            <li class="moment active">
              <Badge>Running</Badge>
              <p class="muted">A step appears here once it has run for a second, or has ended.</p>
            </li>
          )}
        </ol>
      )}
      {page.messageCount > 0 && <Mailbox {...page} />}
    </>
  );
}

/** `onPollMs` receives the interval that suits the size of the journal. */
export function Steps({
  pollMs,
  onPollMs,
  blocked,
  ...place
}: Place & { pollMs?: number; onPollMs: (ms: number) => void }) {
  const { steps = "all", search, offset } = useView().params;
  const only = Object.hasOwn(FILTERS, steps) ? (steps as Filter) : "all";
  const reading = useRead(
    "steps",
    { ...place, only, search, offset: offset === undefined ? undefined : Number(offset) },
    pollMs,
  );
  const page = reading.data;
  useEffect(() => page && onPollMs(page.pollMs), [page?.pollMs]);
  // A pending wait has a button of its own.
  const canSend =
    page && !isFinished(page.state) && !page.rows.some((step) => step.kind === "wait" && step.state === "waiting");
  const tools = (
    <>
      {(search !== undefined || (page && isPartial(page))) && <SearchBox name="search" label="Step name" />}
      {canSend && <Action opens={<SendForm {...place} names={[]} />}>Send message</Action>}
    </>
  );
  return (
    <Card title="Steps" tools={tools}>
      <Loaded of={reading}>{(loaded) => <StepList {...place} blocked={blocked} page={loaded} only={only} />}</Loaded>
    </Card>
  );
}
