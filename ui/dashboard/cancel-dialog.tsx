/** Cancels the selected jobs or all matches, after it has counted them and asked for confirmation. */

import { useEffect, useState } from "preact/hooks";
import { finishedFacts, type SelectedJob } from "../../src/integrations/dashboard/selection-facts.ts";
import { Notice } from "../component/surfaces.tsx";
import { type Input, type Output, perform, read } from "./api.ts";
import { Scope } from "./bulk-dialog.tsx";
import { Action, closeDialog, errorText, Modal, report, useClose, withWarnings } from "./dialog.tsx";
import { countOutOf, plural } from "./format.ts";
import { HistoryKeeps } from "./view/history-notes.tsx";

/** Without `selected`, it cancels every match. */
type Props = Omit<Input<"cancelJobs">, "ids"> & { selected?: readonly SelectedJob[] };

export function CancelAction({ everything, ...input }: Props & { everything: string }) {
  return (
    <Action class="danger" opens={<CancelDialog {...input} />}>
      Cancel {input.selected ? `${input.selected.length} selected` : everything}
    </Action>
  );
}

export function CancelDialog({ selected, ...filter }: Props) {
  const ids = selected?.map(({ id }) => id);
  const [target, setTarget] = useState<({ count: number } & Partial<Output<"cancelCount">>) | undefined>(
    ids && { count: ids.length },
  );
  const [status, setStatus] = useState<"busy" | Error>();
  const close = useClose();
  useEffect(() => {
    if (ids === undefined) read("cancelCount", filter).then(setTarget, setStatus);
  }, []);
  const marked = target?.marked ?? 0;
  const total = (target?.count ?? 0) + marked;
  async function run() {
    setStatus("busy");
    const reply = await perform("cancelJobs", { ...filter, ids, until: target?.until }, finishedFacts(selected ?? []));
    close();
    const rest = reply.count < total ? " The others had finished, were cancelled already, or were spared." : "";
    report(withWarnings(`Cancelled ${countOutOf(reply.count, total)}.${rest}`, reply));
  }
  const label = `Cancel ${plural(total, "job")}`;
  return (
    <Modal title={target ? `${label}?` : "Counting jobs"}>
      <p class="muted">
        Waiting jobs are deleted, running jobs are asked to stop, and workflows run their clean-up. Dead jobs stay dead.
      </p>
      <HistoryKeeps queue={filter.queue} />
      <Scope {...filter} />
      {marked > 0 && (
        <Notice tone="warn" title={`This includes ${plural(marked, "dead or ending job")}`}>
          Bulk retries will skip them.
        </Notice>
      )}
      {target?.warnings?.map((warning) => (
        <Notice key={warning} tone="warn" title={warning} />
      ))}
      {status instanceof Error && (
        <div role="alert">
          <Notice tone="bad" title={target ? errorText(status) : status.message} />
        </div>
      )}
      <div class="row end">
        <button type="button" onClick={closeDialog}>
          Close
        </button>
        <button
          type="button"
          class="primary danger"
          disabled={total === 0 || status === "busy"}
          onClick={() => void run().catch(setStatus)}
        >
          {label}
        </button>
      </div>
    </Modal>
  );
}
