/** The log of changes made through this dashboard. */

import { Badge, Card, Empty } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { type Output, useRead } from "../api.ts";
import { plural } from "../format.ts";
import { Loaded, QueueLink, Time } from "../parts.tsx";

type Entry = Output<"activity">[number];

/** For example "Retry job" for the action `changeJob` with the change `retry`. */
function titleOf({ action, input, count }: Entry): string {
  const change = String(input["change"]).replace(/[A-Z]/g, " $&").toLowerCase();
  const words = action
    .replace(/[A-Z]/g, " $&")
    .toLowerCase()
    .replace(change.includes(" ") ? "change job" : "change", change)
    .replace("queue", "lane" in input ? "lane" : "queue");
  const jobs = plural(count ?? 0, "job");
  const title = action === "bulk" ? `${change} ${jobs}` : action === "cancelJobs" ? `cancel ${jobs}` : words;
  return title.charAt(0).toUpperCase() + title.slice(1);
}

function detailsOf({ input }: Entry): string {
  return Object.entries(input)
    .filter(([name]) => !["queue", "change", "until"].includes(name))
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}`)
    .join(", ");
}

export function Activity() {
  return (
    <Loaded of={useRead("activity", {})}>
      {(entries) => (
        <Card title="Recent changes" tools={<small>Since this dashboard started</small>}>
          <Table
            stacks
            rows={entries}
            keyOf={(entry) => entries.indexOf(entry)}
            empty={<Empty title="No changes yet">Every change made through the dashboard is listed here.</Empty>}
            columns={[
              ["Action", (entry) => <strong>{titleOf(entry)}</strong>],
              ["Queue", ({ input }) => <QueueLink queue={String(input["queue"])} />],
              ["Details", (entry) => <code class="muted">{detailsOf(entry)}</code>, "wrap"],
              ["User", ({ user }) => user],
              ["Outcome", ({ outcome }) => <Badge tone={outcome === "ok" ? "good" : "bad"}>{outcome}</Badge>],
              ["When", ({ at }) => <Time at={at} />, "number"],
            ]}
          />
        </Card>
      )}
    </Loaded>
  );
}
