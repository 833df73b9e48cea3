/** The doctor's findings and their repair. A check reads every key of the queue, so it runs only on request. */

import { useState } from "preact/hooks";
import { Badge, Card, Empty, Notice } from "../../component/surfaces.tsx";
import { type Output, perform, type Reading, read } from "../api.ts";
import { Action, FormDialog } from "../dialog.tsx";
import { plural } from "../format.ts";
import { Loaded } from "../parts.tsx";
import { href, type Params } from "../route.ts";

type Report = Output<"doctor">;

function Findings({ report, onRepair }: { report: Report; onRepair: (report: Report) => void }) {
  const { queue, findings, scanned, omitted, unchecked, blockedCount, isClean } = report;
  const open = findings.filter(({ outcome }) => outcome === "left");
  // After a repair, the omitted findings include repaired ones.
  const isExact = omitted === 0 || open.length === findings.length;
  const problems = isExact ? plural(open.length + omitted, "problem") : "some problems";
  const destructive = open
    .filter(({ destroys }) => destroys)
    .map(({ key, member }) => (member === "" ? key : `${key} ${member}`));
  async function repair(values: Params) {
    const after = await perform("repair", { queue, destroy: "destroy" in values ? destructive : [] });
    onRepair({ ...after, blockedCount });
    return after;
  }
  const form = (
    <FormDialog danger title={`Repair ${problems}?`} submit="Repair" done="The repair has finished." run={repair}>
      <p class="full muted">The queue is checked again and repaired while its workers keep running.</p>
      {destructive.length > 0 && (
        <label class="row full">
          <input type="checkbox" name="destroy" />
          Also make the {plural(destructive.length, "listed repair")} that can delete data
        </label>
      )}
    </FormDialog>
  );
  return (
    <>
      {blockedCount !== undefined && (
        <div class="entry">
          <Notice tone="warn" title={plural(blockedCount, "blocked workflow")}>
            They keep failing, or the deployed code does not match their steps. A repair changes neither.{" "}
            <a href={href("jobs", { queue, state: "scheduled", blocked: "only" })}>View all blocked</a>
          </Notice>
        </div>
      )}
      <div class="entry">
        <Notice
          tone={isClean ? "good" : "warn"}
          title={isClean ? "No problems" : isExact ? `${problems} found` : "Some problems remain"}
          tools={
            !isClean && (
              <Action class="primary" opens={form}>
                Repair
              </Action>
            )
          }
        >
          Checked {plural(scanned.keys, "key")}. {unchecked.length > 0 && `Not checked: ${unchecked.join(", ")}.`}
        </Notice>
      </div>
      {findings.map((finding, at) => (
        <div key={at} class="entry">
          <div class="row">
            <span>
              <code>
                {finding.key} {finding.member}
              </code>{" "}
              <strong>{finding.detail}</strong>
            </span>
            <Badge>{finding.code}</Badge>
            {finding.destroys && <Badge tone="bad">Deletes data</Badge>}
            {finding.outcome !== "left" && <Badge tone="good">{finding.repaired ? "Repaired" : "Resolved"}</Badge>}
          </div>
          <p class="muted">Repair: {finding.repair}</p>
        </div>
      ))}
    </>
  );
}

export function IntegrityCheck({ queue }: { queue: string }) {
  const [reading, setReading] = useState<Reading<Report>>();
  const show = (data: Report) => setReading({ data });
  function check() {
    setReading({});
    read("doctor", { queue }).then(show, (error: Error) => setReading({ error }));
  }
  return (
    <Card
      title="Integrity check"
      tools={
        <button type="button" disabled={reading && !reading.data && !reading.error} onClick={check}>
          Run check
        </button>
      }
    >
      {reading ? (
        <Loaded of={reading} label="Checking every key. A large queue can take minutes.">
          {(report) => <Findings report={report} onRepair={show} />}
        </Loaded>
      ) : (
        <Empty title="Check this queue's keys">
          The check finds lost jobs, wrong counters and stray keys. It changes nothing.
        </Empty>
      )}
    </Card>
  );
}
