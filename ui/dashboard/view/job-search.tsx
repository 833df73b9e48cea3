/** The job search form, and the filter that it stores in the URL. */

import { X } from "lucide-preact";
import { useStore } from "../../component/store.ts";
import { type Input, viewer } from "../api.ts";
import { Field, submitted } from "../dialog.tsx";
import { dateTime, WAIT_KINDS, type WaitKind } from "../format.ts";
import { go, hrefWith, isJobId, type Params } from "../route.ts";

const TEXT_FIELDS = {
  payload: "Payload contains",
  error: "Error contains",
  name: "Name is",
  lane: "Lane is",
  tag: "Tag is",
  id: "ID is",
  step: "Step is",
  waitsFor: "Waits for",
};
const LABELS = {
  ...TEXT_FIELDS,
  cause: "Cause is",
  since: "From",
  until: "Until",
  retrying: "Retrying",
  blocked: "Blocked",
  waitKind: "Kind of wait",
  cleanUp: "Clean-up",
};
const CLEAN_UPS = ["running", "done", "failed"] as const;

export function filterOf({
  id,
  name,
  lane,
  tag,
  error,
  payload,
  cause,
  since,
  until,
  retrying,
  blocked,
  step,
  waitsFor,
  waitKind,
  cleanUp,
}: Params): Omit<Input<"jobs">, "queue"> {
  return {
    id,
    name,
    lane,
    tag,
    error,
    payload,
    cause,
    since: since ? Number(since) : undefined,
    until: until ? Number(until) : undefined,
    blocked: blocked ? true : undefined,
    retrying: retrying ? true : undefined,
    step,
    waitsFor,
    waitKind: (Object.keys(WAIT_KINDS) as WaitKind[]).find((one) => one === waitKind),
    cleanUp: CLEAN_UPS.find((one) => one === cleanUp),
  };
}

function onSubmit(event: Event): void {
  const { field = "", text, since, until, retrying, blocked, cleanUp } = submitted(event);
  const changes: Params = retrying ? { retrying } : {};
  if (blocked) Object.assign(changes, { blocked, waitKind: undefined, state: "scheduled" });
  if (cleanUp) Object.assign(changes, { cleanUp, state: cleanUp === "running" ? "all" : "dead" });
  // A pasted job ID needs neither a field nor a state.
  if (text && (field === "id" || isJobId(text.trim()))) Object.assign(changes, { id: text.trim(), state: "all" });
  else if (text) changes[field] = text;
  for (const [name, time] of Object.entries({ since, until }))
    if (time) changes[name] = String(new Date(time).getTime());
  (event.currentTarget as HTMLFormElement).reset();
  go(hrefWith(changes));
}

/** The text fields, without those whose values are redacted. */
function useTextFields() {
  const { isRedacted, isTextRedacted } = useStore(viewer);
  const hidden: Record<string, boolean> = {
    payload: isRedacted,
    error: isTextRedacted,
    tag: isRedacted || isTextRedacted,
  };
  return Object.entries(TEXT_FIELDS).filter(([name]) => !hidden[name]);
}

export function JobSearch({ params }: { params: Params }) {
  const fields = useTextFields();
  const applied = Object.entries(LABELS).filter(([name]) => params[name]);
  return (
    <form class="row" onSubmit={onSubmit}>
      <select name="field" aria-label="Search in">
        {fields.map(([name, label]) => (
          <option key={name} value={name}>
            {label}
          </option>
        ))}
      </select>
      <input
        class="grow"
        type="search"
        name="text"
        aria-label="Search jobs"
        placeholder="Search, or paste a job ID"
        autocomplete="off"
      />
      <button type="submit">Search</button>
      <details class="more">
        <summary>More filters</summary>
        <div class="fields">
          <Field label="From" name="since" type="datetime-local" />
          <Field label="Until" name="until" type="datetime-local" />
          <label class="field">
            Clean-up
            <select name="cleanUp">
              <option value="">Any</option>
              {CLEAN_UPS.map((one) => (
                <option key={one}>{one}</option>
              ))}
            </select>
          </label>
          <label class="row">
            <input type="checkbox" name="retrying" value="only" />
            Only jobs waiting for a retry
          </label>
          <label class="row">
            <input type="checkbox" name="blocked" value="only" />
            Only blocked workflows
          </label>
        </div>
      </details>
      {applied.length > 0 && (
        <div class="row chips">
          {applied.map(([name, label]) => (
            <a key={name} class="button" title="Remove this filter" href={hrefWith({ [name]: undefined })}>
              <span class="muted">{label}</span>
              <span class="clip">
                {name === "since" || name === "until" ? dateTime(Number(params[name])) : params[name]}
              </span>
              <X />
            </a>
          ))}
          {params["state"] !== "all" && (
            <a class="link" href={hrefWith({ state: "all" })}>
              Search all states
            </a>
          )}
        </div>
      )}
    </form>
  );
}
