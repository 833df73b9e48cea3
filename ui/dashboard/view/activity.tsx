/** The log of the changes that were tried through this dashboard. */

import { Badge, Card, Empty } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { detailsOf, type Entry, outcomeOf, titleOf } from "../action-text.ts";
import { useRead } from "../api.ts";
import { Loaded, QueueLink, Time } from "../parts.tsx";

function Details(entry: Entry) {
  const reason = entry.message ?? entry.applied;
  return (
    <>
      <div class="muted">{detailsOf(entry)}</div>
      {reason && <div class="toned bad">{reason}</div>}
    </>
  );
}

function Outcome(entry: Entry) {
  const [text, tone] = outcomeOf(entry);
  const { outcome, message } = entry;
  return (
    <>
      <Badge tone={tone}>{text}</Badge>
      {outcome !== "ok" && outcome !== "replayed" && !message && <small class="clip">{outcome}</small>}
    </>
  );
}

export function Activity() {
  return (
    <Loaded of={useRead("activity", {})}>
      {(entries) => (
        <Card title="Recent changes" tools={<small>The last 500, since this dashboard started</small>}>
          <Table
            stacks
            rows={entries}
            keyOf={({ at }, index) => `${at} ${entries.findLastIndex((entry) => entry.at === at) - index}`}
            empty={<Empty title="No changes yet">Changes are listed here, even if they are refused.</Empty>}
            columns={[
              ["Action", (entry) => <strong>{titleOf(entry)}</strong>],
              ["Queue", ({ input }) => typeof input["queue"] === "string" && <QueueLink queue={input["queue"]} />],
              ["Details", (entry) => <Details {...entry} />, "wrap"],
              ["User", ({ user }) => user],
              ["Outcome", (entry) => <Outcome {...entry} />],
              ["When", ({ at }) => <Time at={at} />, "number"],
            ]}
          />
        </Card>
      )}
    </Loaded>
  );
}
