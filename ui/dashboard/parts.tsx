/** Small components that several views use. */

import { type ComponentChildren, createContext } from "preact";
import { useContext } from "preact/hooks";
import { Store } from "../component/store.ts";
import { Badge, Notice } from "../component/surfaces.tsx";
import { HistoryError, type Reading } from "./api.ts";
import { dateTime, relative, STATES, type State } from "./format.ts";
import { href, hrefWith, useView } from "./route.ts";

/** Server time minus browser time. */
export const skewMs = new Store(0);

/** Keeps nested views from repeating an outage message. */
const ErrorShown = createContext(false);

function titleOf(error: Error, data: unknown): string {
  if (data !== undefined) return "Showing the last known data";
  return error instanceof HistoryError ? "History is unavailable" : "Could not load this view";
}

/** Renders the loading and error states around a view. */
export function Loaded<Data>({
  of: { data, error },
  label = "Loading…",
  children,
}: {
  of: Reading<Data>;
  label?: string;
  children: (data: Data) => ComponentChildren;
}) {
  const isReported = useContext(ErrorShown);
  if (data === undefined && error === undefined)
    return (
      <div class="skeleton" role="status">
        {label}
      </div>
    );
  return (
    <>
      {error && !isReported && (
        <div role="alert">
          <Notice tone="bad" title={titleOf(error, data)}>
            {error.message}
          </Notice>
        </div>
      )}
      <ErrorShown.Provider value={isReported || error !== undefined}>
        {data !== undefined && children(data)}
      </ErrorShown.Provider>
    </>
  );
}

export function Time({ at }: { at: number | undefined }) {
  return at === undefined ? (
    <span class="muted">–</span>
  ) : (
    <span title={dateTime(at)}>{relative(at - Date.now() - skewMs.value)}</span>
  );
}

export function StateBadge({ state, isRetrying, blocked }: { state: string; isRetrying?: boolean; blocked?: unknown }) {
  if (blocked && state === "scheduled") return <Badge tone="bad">Blocked</Badge>;
  if (isRetrying) return <Badge tone="retrying">Retrying</Badge>;
  return Object.hasOwn(STATES, state) ? <Badge tone={state}>{STATES[state as State]}</Badge> : <Badge>{state}</Badge>;
}

export function QueueLink({ queue, view = "jobs" }: { queue: string; view?: string }) {
  return (
    <a class="clip" href={href(view, { queue })}>
      {queue}
    </a>
  );
}

export function JobLink({
  queue,
  id,
  name,
  jobId,
  state,
  activity,
  cleanUp,
  blocked,
  isRetrying,
}: {
  queue: string;
  id: string;
  name: string;
  jobId?: string;
  state?: string;
  activity?: string;
  cleanUp?: string;
  blocked?: object;
  isRetrying?: boolean;
}) {
  const tone = cleanUp === "failed" || blocked || isRetrying ? "bad" : state === "active" ? "active" : "scheduled";
  return (
    <a href={href("job", { queue, id })} data-row>
      <strong class="clip">{name || "(unnamed)"}</strong>
      <span class="ids">
        {jobId !== undefined && (
          <code class="clip" title={`jobId: ${jobId}`}>
            {jobId}
          </code>
        )}
        <code class="muted">{id}</code>
      </span>
      {activity && (
        <small class={`activity toned ${tone}`} title={activity}>
          {activity}
        </small>
      )}
    </a>
  );
}

export function Stat({
  label,
  tone,
  value,
  link,
  isCurrent,
}: {
  label: string;
  tone: string;
  value: string;
  link?: string;
  isCurrent?: boolean;
}) {
  const Tag = link === undefined ? "div" : "a";
  return (
    <Tag class={`card stat ${tone}`} href={link} aria-current={isCurrent}>
      <small class="dot">{label}</small>
      <b>{value}</b>
    </Tag>
  );
}

export function Pager({ next }: { next: string | undefined }) {
  const isFirst = useView().params["cursor"] === undefined;
  if (isFirst && next === undefined) return null;
  return (
    <div class="card-foot row end">
      {next !== undefined && <small class="grow">This page does not cover everything.</small>}
      {!isFirst && (
        <a class="button" href={hrefWith({})}>
          First page
        </a>
      )}
      {next !== undefined && (
        <a class="button" href={hrefWith({ cursor: next })}>
          Next page
        </a>
      )}
    </div>
  );
}

/** Tabs that set one URL parameter. `choices` maps its values to labels. */
export function FilterTabs(props: { name: string; label: string; current: string; choices: Record<string, string> }) {
  return (
    <nav class="tabs" aria-label={props.label}>
      {Object.entries(props.choices).map(([value, label]) => (
        <a key={value} class="tab" href={hrefWith({ [props.name]: value })} aria-current={value === props.current}>
          {label}
        </a>
      ))}
    </nav>
  );
}
