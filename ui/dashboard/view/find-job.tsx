/** Opens a job from an ID without a queue, or from a custom ID. */

import { useLayoutEffect } from "preact/hooks";
import { Card, Empty, Heading } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { type Input, useRead } from "../api.ts";
import { JobLink, Loaded, QueueLink, StateBadge, Time } from "../parts.tsx";
import { href } from "../route.ts";
import { KeepAdvice } from "./retention.tsx";

export function FindJob(input: Input<"findJob">) {
  const reading = useRead("findJob", input, 0);
  const only = reading.data?.length === 1 ? reading.data[0] : undefined;
  useLayoutEffect(() => {
    // Replacing the address keeps the Back button working.
    if (only) location.replace(href("job", { queue: only.queue, id: only.id }));
  }, [only]);
  return (
    <>
      <Heading title="Find a job" />
      <Loaded of={only ? {} : reading} label="Searching…">
        {(jobs) => (
          <Card title={`Jobs with the ID ${input.id}`}>
            <Table
              rows={jobs}
              keyOf={({ queue }) => queue}
              empty={
                <Empty title="No job has this ID">
                  Check the ID. Without history, completed jobs are deleted by default. <KeepAdvice />
                </Empty>
              }
              columns={[
                ["Job", (job) => <JobLink {...job} />],
                ["Queue", ({ queue }) => <QueueLink queue={queue} />],
                [
                  "State",
                  ({ state, isFromHistory }) => (
                    <>
                      <StateBadge state={state} /> {isFromHistory && <small>in history</small>}
                    </>
                  ),
                ],
                ["Added", (job) => <Time at={job.createdAt} />, "number desktop"],
              ]}
            />
          </Card>
        )}
      </Loaded>
    </>
  );
}
