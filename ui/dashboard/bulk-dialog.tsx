/** A bulk action: counts the matches, asks for confirmation, then shows progress. Closing the dialog stops it. */

import { useEffect, useRef, useState } from "preact/hooks";
import { ExplainState, Notice } from "../component/surfaces.tsx";
import { act, type Input, read } from "./api.ts";
import { closeDialog, Modal, report } from "./dialog.tsx";
import { dateTime, number, plural, STATES } from "./format.ts";

export const CHANGES = {
  retry: { verb: "Retry", past: "Retried", effect: "They run again with a fresh set of attempts." },
  promote: { verb: "Promote", past: "Promoted", effect: "They skip the rest of their delay." },
  remove: { verb: "Remove", past: "Removed", effect: "They are deleted permanently, with their payloads and logs." },
};

type Props = Omit<Input<"bulk">, "limit" | "cursor">;

function useBulk({ change, ids, ...filter }: Props) {
  const [target, setTarget] = useState({ total: ids?.length ?? 0, until: filter.until, isCounted: ids !== undefined });
  const [done, setDone] = useState<number>();
  const [error, setError] = useState<Error>();
  const isOpen = useRef(true);
  async function count() {
    let { total, until } = target;
    let cursor: string | undefined;
    do {
      const page = await read("count", { ...filter, until, cursor });
      ({ cursor, until } = page);
      total += page.count;
      setTarget({ total, until, isCounted: cursor === undefined });
    } while (cursor !== undefined && isOpen.current);
  }
  async function run() {
    let changed = 0;
    let cursor: string | undefined;
    setDone(0);
    do {
      const page = await act("bulk", {
        ...filter,
        change,
        ids,
        cursor,
        until: target.until,
        limit: target.total - changed,
      });
      cursor = page.cursor;
      changed += page.count;
      setDone(changed);
    } while (cursor !== undefined && changed < target.total && isOpen.current);
    if (isOpen.current) closeDialog();
    report(
      `${CHANGES[change].past} ${changed < target.total ? `${number(changed)} of ` : ""}${plural(target.total, "job")}.`,
    );
  }
  useEffect(() => {
    if (ids === undefined) count().catch(setError);
    return () => {
      isOpen.current = false;
    };
  }, []);
  return { ...target, done, error, start: () => void run().catch(setError) };
}

export function BulkDialog(props: Props) {
  const { total, isCounted, done, error, start } = useBulk(props);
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
