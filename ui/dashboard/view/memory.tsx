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

function usageText({ usedBytes, maxBytes, isHeap, isDisk }: Memory): string {
  const share = isDisk ? "its share of the disk, " : isHeap ? "its share of the heap, " : "";
  return `${Math.floor((100 * usedBytes) / maxBytes)}% of ${share}${byteSize(maxBytes)}`;
}

function Sizes(input: Input<"sizes">) {
  return (
    <Loaded of={useRead("sizes", input, POLL_MS)}>
      {(sizes) => (
        <>
          <Table
            rows={sizes.slice(0, ROWS_MAX)}
            keyOf={({ queue, state }) => `${state} ${queue}`}
            empty={<Empty title="No jobs to measure">Only jobs are counted here.</Empty>}
            columns={[
              input.queue === undefined && ["Queue", ({ queue }) => <QueueLink queue={queue} />],
              ["State", ({ state }) => <StateBadge state={state} />],
              [
                "Jobs",
                ({ queue, state, jobs }) => <a href={href("jobs", { queue, state })}>{number(jobs)}</a>,
                "number",
              ],
              ["Estimated size", ({ bytes }) => byteSize(bytes), "number"],
            ]}
          />
          {sizes.length > ROWS_MAX && <p class="card-foot muted">Only the {ROWS_MAX} largest are shown.</p>}
        </>
      )}
    </Loaded>
  );
}

function storeText({ isHeap, isDisk }: Memory): string {
  return isHeap || isDisk ? "The folder" : "The server";
}

function Cure({ isHeap, isDisk }: Memory) {
  if (isDisk) return <>free up space on the folder's disk (a folder holds up to 4 GiB), or move to Valkey</>;
  return (
    <>
      raise <code>{isHeap ? "--max-old-space-size" : "maxmemory"}</code>
      {isHeap && " for the process that has the folder open, or move to Valkey"}
    </>
  );
}

/** The overview's warning. In a cluster, it describes the fullest primary. */
export function LowMemory({ memory, isFull }: { memory: Memory; isFull: boolean }) {
  const state = isFull ? "is full" : `is running out of ${memory.isDisk ? "disk space" : "memory"}`;
  return (
    <>
      <Notice tone={isFull ? "bad" : "warn"} title={`${storeText(memory)} ${state}`}>
        It uses {usageText(memory)}, and refuses new jobs that do not fit. To make room, <Cure {...memory} />. You can
        also remove any jobs below that you no longer need. <code>echomq doctor</code> shows what else takes the space,
        such as live output.
      </Notice>
      <Card title={`What takes the most ${memory.isDisk ? "space" : "memory"}`}>
        <Sizes />
      </Card>
    </>
  );
}

export function QueueMemory({ queue, memory }: { queue: string; memory: Memory | undefined }) {
  return (
    <Card
      title="Memory"
      tools={
        memory && (
          <span class="muted">
            {storeText(memory)} uses {usageText(memory)}
          </span>
        )
      }
    >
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
