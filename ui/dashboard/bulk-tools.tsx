/** The buttons of a list's bulk actions. */

import { useMemo } from "preact/hooks";
import type { BulkChange } from "../../src/integrations/dashboard/counted-jobs.ts";
import type { Input, Output } from "./api.ts";
import { type BulkChoices, useBulkCount } from "./bulk-count.ts";
import { BulkDialog, wordsFor } from "./bulk-dialog.tsx";
import { Action } from "./dialog.tsx";
import type { ShownState } from "./format.ts";

type Job = Output<"jobs">["jobs"][number];

const CHANGES: Record<ShownState | "all", readonly BulkChange[]> = {
  all: ["cancel"],
  pending: ["remove", "cancel"],
  active: ["cancel"],
  scheduled: ["promote", "remove", "cancel"],
  retrying: ["promote", "cancel"],
  awaiting_children: ["remove", "cancel"],
  dead: ["retry", "remove"],
  completed: ["remove"],
};

interface Props {
  filter: Input<"jobs">;
  /** Without it, the actions apply to every match. */
  selected: readonly Job[] | undefined;
  isFiltered: boolean;
}

/** With these, a count finds every job that the dialog can offer to change. */
const WIDEST: BulkChoices = { force: true, suspended: true, messages: "discard" };

function Tool({ change, filter, selected, isFiltered }: Props & { change: BulkChange }) {
  const everything = isFiltered ? "all matching" : "all";
  return (
    <Action
      class={change === "remove" || change === "cancel" ? "danger" : ""}
      opens={<BulkDialog {...filter} change={change} selected={selected} />}
    >
      {wordsFor(change, filter).verb} {selected ? `${selected.length} selected` : everything}
    </Action>
  );
}

/** An action that would change none of the selected jobs is not offered. */
function SelectionTool(props: Props & { change: BulkChange }) {
  const { change, selected } = props;
  const { queue, ...filter } = props.filter;
  const choices = useMemo(() => ({ ...WIDEST }), [selected?.map(({ id }) => id).join()]);
  const { tally, error } = useBulkCount({ change, queues: [queue], filter, selected }, choices);
  return error !== undefined || (tally?.count ?? 0) > 0 ? <Tool {...props} /> : null;
}

export function BulkTools(props: Props) {
  const Each = props.selected ? SelectionTool : Tool;
  const tools = CHANGES[props.filter.state ?? "all"].map((change) => <Each key={change} {...props} change={change} />);
  return <>{tools}</>;
}
