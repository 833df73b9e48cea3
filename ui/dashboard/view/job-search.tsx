/** The job search form, and the filter that it stores in the URL. */

import { X } from "lucide-preact";
import { useStore } from "../../component/store.ts";
import { type Input, read, reload, viewer } from "../api.ts";
import { Field, submitted } from "../dialog.tsx";
import { dateTime, WAIT_KINDS, type WaitKind } from "../format.ts";
import { go, href, hrefWith, isJobId, type Params } from "../route.ts";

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

/** The field Until names a whole minute. */
const MINUTE_END_MS = 59_999;

/** The parameters for the fields From and Until, of those that are filled in. */
export function periodOf({ since, until }: Params): Params {
  return {
    ...(since && { since: String(new Date(since).getTime()) }),
    ...(until && { until: String(new Date(until).getTime() + MINUTE_END_MS) }),
  };
}

/** The parameters that a submitted form changes. */
function changesOf({ field = "", text, since, until, retrying, blocked, cleanUp }: Params): Params {
  const changes: Params = retrying ? { retrying } : {};
  if (blocked) Object.assign(changes, { blocked, waitKind: undefined, state: "scheduled" });
  if (cleanUp) Object.assign(changes, { cleanUp, state: cleanUp === "running" ? "all" : "dead" });
  if (text) Object.assign(changes, { id: undefined, [field]: text });
  return { ...changes, ...periodOf({ since, until }) };
}

/** An ID needs no field, and replaces all other filters. So does a custom ID, unless a field was chosen for it. */
async function search(event: Event, queue: string): Promise<void> {
  const form = event.currentTarget as HTMLFormElement;
  const { field, text: typed = "", ...values } = submitted(event);
  const text = typed.trim();
  const select = form.elements.namedItem("field") as HTMLSelectElement;
  const { selectedIndex } = select;
  form.reset();
  select.selectedIndex = selectedIndex;
  const link = hrefWith(changesOf({ ...values, field, text }));
  // The same search leads to the same address, which loads nothing by itself.
  const show = (target: string) => (target === location.hash ? reload() : go(target));
  if (text === "") return show(link);
  const isId = field === "id" || isJobId(text);
  const jobs =
    isId || selectedIndex > 0 ? [] : await read("findJob", { queue, id: text, reach: "memory" }).catch(() => []);
  show(isId || jobs.length > 0 ? href("jobs", { queue, state: "all", id: text }) : link);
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

function AppliedFilters({ params }: { params: Params }) {
  const [firstField = "", firstLabel] = useTextFields()[0] ?? [];
  const { id } = params;
  const applied = Object.entries(LABELS).filter(([name]) => params[name]);
  if (applied.length === 0) return null;
  return (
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
      {id !== undefined && (
        <a class="link" href={hrefWith({ id: undefined, [firstField]: id })}>
          Use “{firstLabel}” instead
        </a>
      )}
      {params["state"] !== "all" && (
        <a class="link" href={hrefWith({ state: "all" })}>
          Search all states
        </a>
      )}
    </div>
  );
}

export function JobSearch({ queue, params }: { queue: string; params: Params }) {
  const fields = useTextFields();
  return (
    <form class="row" onSubmit={(event) => void search(event, queue)}>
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
      <AppliedFilters params={params} />
    </form>
  );
}
