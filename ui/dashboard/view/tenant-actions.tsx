/** The actions of a tenant's page. Each first says what it reaches, and what it leaves. */

import { useState } from "preact/hooks";
import { Notice } from "../../component/surfaces.tsx";
import { type Output, perform } from "../api.ts";
import { BulkDialog } from "../bulk-dialog.tsx";
import { Action, Field, FormDialog } from "../dialog.tsx";
import { plural } from "../format.ts";
import { type Summary, type Tenant, tenantText } from "../tenant-summary.ts";

export interface TenantProps {
  tenant: Tenant;
  summary: Summary;
  /** Gets the reply of an erasure. */
  onResult: (erased: Output<"eraseTenant">) => void;
}

const NAMED_QUEUES_MAX = 10;

function Reach({ tenant, summary }: TenantProps) {
  const queues = summary.isRestricted
    ? `the ${plural(summary.queues.length, "queue")} that this dashboard shows. It does not search the store's other queues`
    : `every queue (${summary.queues.length} now)`;
  return (
    <p class="full">
      This applies to <strong>{tenantText(tenant)}</strong>, in {queues}.
    </p>
  );
}

function PausedCleanUps({ summary }: TenantProps) {
  if (!summary.rows.some((row) => row.isPaused || row.isLanePaused)) return null;
  return (
    <div class="full">
      <Notice tone="warn" title="A lane or queue of this tenant is paused">
        Its workflows run no undo until you resume it.
      </Notice>
    </div>
  );
}

function PauseDialog({ lane, change, ...props }: TenantProps & { lane: string; change: "pause" | "resume" }) {
  const { home, seen, rows } = props.summary;
  const paused = rows.filter(({ isLanePaused }) => isLanePaused).map(({ queue }) => queue);
  const more = paused.length > NAMED_QUEUES_MAX ? ` and ${paused.length - NAMED_QUEUES_MAX} more` : "";
  const label = change === "pause" ? "Pause lane" : "Resume lane";
  const run = () => perform("changeTenant", { home, lane, change }, seen);
  return (
    <FormDialog title={`${label}?`} submit={label} done="" run={run}>
      <Reach {...props} />
      <p class="full muted">
        {change === "pause"
          ? "No job or undo of the lane starts until you resume it. Running jobs go on, and new ones can still be added. A queue that is created later is not paused."
          : `This lifts each of the lane's pauses, whoever has set it: ${paused.slice(0, NAMED_QUEUES_MAX).join(", ")}${more}.`}
      </p>
    </FormDialog>
  );
}

function CancelDialog(props: TenantProps) {
  return (
    <BulkDialog {...props.tenant} queue={props.summary.queues} change="cancel">
      <Reach {...props} />
      <p class="muted">Jobs that are added after this count go on. History stays, and schedulers keep adding jobs.</p>
      <PausedCleanUps {...props} />
    </BulkDialog>
  );
}

/** `force` is offered only after an erasure has listed what it would give up. */
export function EraseDialog({ force = false, ...props }: TenantProps & { force?: boolean }) {
  const { tenant, summary, onResult } = props;
  const name = tenant.tag ?? tenant.lane;
  const [typed, setTyped] = useState("");
  async function run() {
    const erased = await perform("eraseTenant", { home: summary.home, ...tenant, force });
    onResult(erased);
    return erased;
  }
  const submit = force ? "Give up and erase" : "Erase";
  return (
    <FormDialog danger title="Erase the tenant?" submit={submit} done="" disabled={typed !== name} run={run}>
      <Reach {...props} />
      <p class="full muted">
        It removes the tenant's schedulers, cancels all its jobs, including any that arrive meanwhile, and waits up to
        ten seconds for their undos. Then it deletes the jobs with their children, and their history.{" "}
        {tenant.tag === undefined && "It resets the lane's limits too. "}
        <strong>You cannot undo this.</strong> Stop the tenant's producers first.
      </p>
      <p class="full muted">It does not reach backups, exports, outbox rows, streams or your own logs.</p>
      {force ? (
        <div class="full">
          <Notice tone="bad" title="Undos and refunds that have not succeeded by then will never run">
            That includes any that the page has not listed. Jobs that are still running are deleted too.
          </Notice>
        </div>
      ) : (
        <PausedCleanUps {...props} />
      )}
      <div class="full">
        <Field
          label={`Type “${name}” to confirm`}
          name="name"
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
      </div>
    </FormDialog>
  );
}

/** Only a whole lane can be paused. */
export function TenantActions(props: TenantProps) {
  const { tenant, summary } = props;
  if (summary.home === undefined) return null;
  const lane = tenant.tag === undefined ? tenant.lane : undefined;
  const pausedCount = summary.rows.filter(({ isLanePaused }) => isLanePaused).length;
  return (
    <>
      {lane !== undefined && pausedCount < summary.queues.length && (
        <Action opens={<PauseDialog {...props} lane={lane} change="pause" />}>Pause</Action>
      )}
      {lane !== undefined && (pausedCount > 0 || summary.uncountedQueues > 0) && (
        <Action opens={<PauseDialog {...props} lane={lane} change="resume" />}>Resume</Action>
      )}
      <Action class="danger" opens={<CancelDialog {...props} />}>
        Cancel all jobs
      </Action>
      <Action class="danger" opens={<EraseDialog {...props} />}>
        Erase tenant
      </Action>
    </>
  );
}
