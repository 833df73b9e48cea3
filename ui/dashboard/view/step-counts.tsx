/** How many of a queue's unfinished workflows are at each step. */

import { Card } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { useRead } from "../api.ts";
import { number } from "../format.ts";
import { href } from "../route.ts";

/** Counting reads each workflow's steps. */
const POLL_MS = 15_000;

export function StepCounts({ queue }: { queue: string }) {
  const { rows = [], isPartial, isEstimate } = useRead("stepCounts", { queue }, POLL_MS).data ?? {};
  if (rows.length === 0) return null;
  return (
    <Card
      title="Workflows by step"
      tools={
        isPartial && <small>{isEstimate ? "Estimated from an even sample" : "Partial"}: echomq steps counts more</small>
      }
    >
      <Table
        rows={rows}
        keyOf={({ name, step, kind }) => JSON.stringify([name, step, kind])}
        empty={null}
        columns={[
          [
            "Step",
            ({ name, step }) => (
              <a class="link clip" href={href("jobs", { queue, state: "all", name, step })}>
                {step}
              </a>
            ),
          ],
          ["Kind", ({ kind }) => kind, "desktop"],
          ["Job name", ({ name }) => <span class="clip">{name}</span>, "fill"],
          ["Workflows", ({ count }) => number(count), "number"],
        ]}
      />
    </Card>
  );
}
