/** Measures one seeded database, with a new server. */

import { startBenchServer } from "../bench-server.mjs";
import { startRemote } from "../steps/remote.mjs";
import { Exchange } from "../wire.ts";
import type { Report } from "./billing.ts";
import type { Database } from "./databases.ts";
import { BACKLOG_READS, JOB_READS, PAGE_MS_TARGET, PAGE_READS, READ_MS_TARGET } from "./reads.ts";
import type { Seed } from "./seed.ts";
import type { open } from "./side.ts";

type Side = Awaited<ReturnType<typeof open>>;
type Result<Method extends keyof Side> = Awaited<ReturnType<Side[Method]>>;

/** The figures of one database. */
export interface Figures {
  readonly archiver: Result<"archive">;
  readonly reads: (Result<"read"> & { readonly name: string; readonly targetMs: number })[];
  /** The longest server call of each phase, and the longest block of its client's event loop if that is no worker. */
  readonly phases: { name: string; callMs: number; blockMs: number | undefined; isArchiving: boolean }[];
}

/** How many snapshots wait, and how often each read is made. */
export interface Counts {
  readonly backlog: number;
  readonly calls: number;
}

/** The same 10 MB, in many small results and in a few near the largest size. */
const REPORTS: Record<string, Report> = {
  "2,500 steps of 4 kB": { steps: 2500, stepBytes: 4000 },
  "10 steps of 1 MB": { steps: 10, stepBytes: 1_000_000 },
};

const SLOW_LOG = ["--slowlog-log-slower-than", "100", "--slowlog-max-len", "1000000"];

export async function measure({ url }: Database, seed: Seed, { backlog, calls }: Counts): Promise<Figures> {
  await using stack = new AsyncDisposableStack();
  const server = stack.adopt(await startBenchServer(SLOW_LOG), (started) => started.stop());
  const exchange = stack.adopt(await Exchange.open(server.url), (opened) => opened.close());
  const [reads, phases]: [Figures["reads"], Figures["phases"]] = [[], []];

  async function startSide() {
    const remote = await startRemote("../history/side.ts", { connection: server.url, url });
    stack.defer(remote.stop);
    return remote.call as <Method extends keyof Side>(
      method: Method,
      ...argument: Parameters<Side[Method]>
    ) => Promise<Result<Method>>;
  }

  async function phase<Found>(name: string, work: () => Promise<Found>): Promise<Found> {
    await exchange.ask("SLOWLOG", "RESET");
    const found = await work();
    const log = (await exchange.ask("SLOWLOG", "GET", "-1")) as [number, number, number, string[]][];
    const [slowest] = log.filter(([, , , [command]]) => command !== "SLOWLOG").sort((a, b) => b[2] - a[2]);
    console.error(`${name}: the longest call is ${JSON.stringify(slowest?.[3] ?? "under 0.1 ms").slice(0, 120)}`);
    const { blockMs } = (found ?? {}) as { blockMs?: number };
    phases.push({ name, callMs: (slowest?.[2] ?? 0) / 1000, blockMs, isArchiving: name.endsWith("archiving") });
    return found;
  }

  const [worker, archiver, reader] = [await startSide(), await startSide(), await startSide()];
  async function readAll(group: object, targetMs: number, count: number): Promise<void> {
    for (const name of Object.keys(group))
      reads.push({ name, targetMs, ...(await reader("read", { name: name as never, seed, calls: count })) });
  }

  await worker("attach");
  await phase("Small jobs: reads", async () => {
    await readAll(JOB_READS, READ_MS_TARGET, 5 * calls);
    await readAll(PAGE_READS, PAGE_MS_TARGET, calls);
  });
  await worker("endJobs", backlog);
  await phase("Small jobs: reads with a backlog", () => readAll(BACKLOG_READS, PAGE_MS_TARGET, calls));
  const archived = await phase("Small jobs: archiving", () => archiver("archive", backlog));
  for (const [title, report] of Object.entries(REPORTS)) {
    const id = await phase(`${title}: run and ending`, () => worker("endReport", report));
    await phase(`${title}: archiving`, () => archiver("archive", 1));
    await phase(`${title}: \`getSteps\``, () => reader("readReport", { ...report, id }));
    await phase(`${title}: \`retry\``, () => reader("retryReport", id));
    await phase(`${title}: replay and ending`, () => worker("completeReport"));
    await archiver("archive", 1);
  }
  return { archiver: archived, reads, phases };
}
