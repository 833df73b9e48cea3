/** How full the server is, and which jobs take its memory. */

import { Card, Empty, Notice } from "../../component/surfaces.tsx";
import { Table } from "../../component/table.tsx";
import { type Input, type Output, useRead } from "../api.ts";
import { byteSize, number } from "../format.ts";
import { Loaded, QueueLink, StateBadge } from "../parts.tsx";
import { href } from "../route.ts";

type Memory = NonNullable<Output<"overview">["lowMemory"]>;

/** An estimate reads many jobs. */
const POLL_MS = 60_000;
const ROWS_MAX = 8;

function usageText({ usedBytes, maxBytes }: Memory): string {
  return `${Math.floor((100 * usedBytes) / maxBytes)}% of ${byteSize(maxBytes)}`;
}

function Sizes(input: Input<"sizes">) {
  return (
    <Loaded of={useRead("sizes", input, POLL_MS)}>
      {(sizes) => (
        <Table
          rows={sizes.slice(0, ROWS_MAX)}
          keyOf={({ queue, state }) => `${state} ${queue}`}
          empty={<Empty title="No jobs to measure">Streams and other applications' keys are not counted.</Empty>}
          columns={[
            input.queue === undefined && ["Queue", ({ queue }) => <QueueLink queue={queue} />],
            ["State", ({ state }) => <StateBadge state={state} />],
            ["Jobs", ({ queue, state, jobs }) => <a href={href("jobs", { queue, state })}>{number(jobs)}</a>, "number"],
            ["Estimated size", ({ bytes }) => byteSize(bytes), "number"],
          ]}
        />
      )}
    </Loaded>
  );
}

/** The overview's warning. In a cluster, it describes the fullest primary. */
export function LowMemory(memory: Memory) {
  const isFull = memory.usedBytes >= memory.maxBytes;
  return (
    <>
      <Notice
        tone={isFull ? "bad" : "warn"}
        title={isFull ? "The server is full" : "The server is running out of memory"}
      >
        It uses {usageText(memory)}, and refuses new jobs that do not fit. Remove jobs that you no longer need, or raise{" "}
        <code>{memory.isHeap ? "--max-old-space-size" : "maxmemory"}</code>
        {memory.isHeap && " for the process that has the folder open, or move to Valkey"}.
      </Notice>
      <Card title="What takes the most memory">
        <Sizes />
      </Card>
    </>
  );
}

export function QueueMemory({ queue, memory }: { queue: string; memory: Memory | undefined }) {
  return (
    <Card title="Memory" tools={memory && <span class="muted">The server uses {usageText(memory)}</span>}>
      {memory ? (
        <Sizes queue={queue} />
      ) : (
        <Empty title="Memory is not watched">
          The server has no <code>maxmemory</code>, or does not allow <code>INFO</code>.
        </Empty>
      )}
    </Card>
  );
}
