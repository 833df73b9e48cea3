/** A bulk action: counts the matches, asks for confirmation, then shows progress. Closing the dialog stops it. */

import { useEffect, useRef, useState } from "preact/hooks";
import { ExplainState, Notice } from "../component/surfaces.tsx";
import { type Input, perform, read } from "./api.ts";
import { closeDialog, Modal, report } from "./dialog.tsx";
import { dateTime, number, plural, STATES } from "./format.ts";

export const CHANGES = {
  retry: { verb: "Retry", past: "Retried", effect: "They run again with a fresh set of attempts." },
  promote: { verb: "Promote", past: "Promoted", effect: "They skip the rest of their delay." },
  remove: { verb: "Remove", past: "Removed", effect: "They are deleted permanently, with their payloads and logs." },
};

/** What an action does to suspended workflows, if the operator includes them. */
const WORKFLOW_EFFECTS: Partial<Record<keyof typeof CHANGES, string>> = {
  promote: "Their sleeps and backoffs end, but not their waits.",
  remove: "Their clean-up steps do not run.",
};

/** Without `selected`, the action applies to every match. */
type Props = Omit<Input<"bulk">, "limit" | "cursor" | "ids" | "suspended"> & {
  selected?: readonly { id: string; isSuspended?: true }[];
};

function useBulk({ change, selected, ...filter }: Props, includesSuspended: boolean) {
  const ids = selected?.map(({ id }) => id);
  const [target, setTarget] = useState({
    matches: ids?.length ?? 0,
    suspended: selected?.filter((job) => job.isSuspended).length ?? 0,
    until: filter.until,
    isCounted: ids !== undefined,
  });
  const total = target.matches - (includesSuspended ? 0 : target.suspended);
  const [done, setDone] = useState<number>();
  const [error, setError] = useState<Error>();
  const isOpen = useRef(true);
  async function count() {
    let { matches, suspended, until } = target;
    let cursor: string | undefined;
    do {
      const page = await read("count", { ...filter, until, cursor });
      ({ cursor, until } = page);
      matches += page.count;
      suspended += page.suspended;
      setTarget({ matches, suspended, until, isCounted: cursor === undefined });
    } while (cursor !== undefined && isOpen.current);
  }
  async function run() {
    let changed = 0;
    let cursor: string | undefined;
    setDone(0);
    do {
      const page = await perform("bulk", {
        ...filter,
        change,
        ids,
        suspended: includesSuspended || undefined,
        cursor,
        until: target.until,
        limit: total - changed,
      });
      cursor = page.cursor;
      changed += page.count;
      setDone(changed);
    } while (cursor !== undefined && changed < total && isOpen.current);
    if (isOpen.current) closeDialog();
    report(`${CHANGES[change].past} ${changed < total ? `${number(changed)} of ` : ""}${plural(total, "job")}.`);
  }
  useEffect(() => {
    if (ids === undefined) count().catch(setError);
    return () => {
      isOpen.current = false;
    };
  }, []);
  return { ...target, total, done, error, start: () => void run().catch(setError) };
}

export function BulkDialog(props: Props) {
  const [includesSuspended, setIncludesSuspended] = useState(false);
  const { total, suspended, isCounted, done, error, start } = useBulk(props, includesSuspended);
  const { verb, effect } = CHANGES[props.change];
  const label = `${verb} ${plural(total, "job")}`;
  return (
    <Modal title={isCounted ? `${label}?` : `Counting jobs: ${number(total)} so far`}>
      <p class="muted">{effect}</p>
      <div class="card">
        <ExplainState
          of={{
            Queue: props.queue,
            State: STATES[props.state],
            ID: props.id,
            Name: props.name,
            Lane: props.lane,
            Error: props.cause ?? props.error,
            Payload: props.payload,
            From: props.since && dateTime(props.since),
            Until: props.until && dateTime(props.until),
            Only: props.retrying && "Jobs waiting for a retry",
          }}
        />
      </div>
      {suspended > 0 && (
        <Notice
          tone="warn"
          title={`This ${includesSuspended ? "includes" : "skips"} ${plural(suspended, "suspended workflow")}`}
        >
          <label>
            <input
              type="checkbox"
              checked={includesSuspended}
              disabled={done !== undefined}
              onChange={() => setIncludesSuspended(!includesSuspended)}
            />{" "}
            Include suspended workflows. {WORKFLOW_EFFECTS[props.change]}
          </label>
        </Notice>
      )}
      {done !== undefined && (
        <label class="field">
          {number(done)} of {number(total)} done
          <progress max={total} value={done} />
        </label>
      )}
      {error && (
        <div role="alert">
          <Notice tone="bad" title={error.message} />
        </div>
      )}
      <div class="row end">
        <button type="button" onClick={closeDialog}>
          {done === undefined || error ? "Close" : "Stop"}
        </button>
        <button
          type="button"
          class={props.change === "remove" ? "primary danger" : "primary"}
          disabled={!isCounted || total === 0 || done !== undefined}
          onClick={start}
        >
          {label}
        </button>
      </div>
    </Modal>
  );
}
