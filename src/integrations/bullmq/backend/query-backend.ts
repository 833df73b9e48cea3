/** Reads jobs, counts, dependencies and metrics. */

import type { DependenciesOpts, IQueueBackend, JobJson, JobState, JobType } from "bullmq";
import { type Bytes, bytesOf, textOf } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import { type Child, type ChildStatus, readChildren, valuesOf } from "../children.ts";
import { jobError } from "../errors.ts";
import { dedupNameOf, jobJsonOf, parseOr } from "../job-record.ts";
import { jobIdOf, refOf, stateNameOf } from "../names.ts";
import { countState, listState } from "../state-ranges.ts";
import { SettingsBackend } from "./settings-backend.ts";

type Dependencies = Awaited<ReturnType<IQueueBackend["getDependencies"]>>;

const CURSORS = {
  processed: "nextProcessedCursor",
  unprocessed: "nextUnprocessedCursor",
  ignored: "nextIgnoredCursor",
  failed: "nextFailedCursor",
} as const;

/** The states that Redis stores in lists. BullMQ expects their pages newest first, and reverses them itself. */
const LISTS = new Set(["wait", "waiting", "active"]);

const resultOf = ({ value }: Child) => parseOr(bytesOf(value), value);

function shapeOf(children: readonly Child[], status: ChildStatus): unknown {
  if (status === "processed") return Object.fromEntries(children.map((child) => [child.key, resultOf(child)]));
  return status === "ignored" ? valuesOf(children, status) : children.map(({ key }) => key);
}

export class QueryBackend extends SettingsBackend {
  async getJobData(jobId: string): Promise<JobJson | undefined> {
    const job = await this.store.job(refOf(jobId), "read");
    return job === undefined || job.follows !== undefined ? undefined : jobJsonOf(job, this.store.name);
  }

  async getState(jobId: string): Promise<JobState | "unknown"> {
    const job = await this.store.job(refOf(jobId));
    return stateNameOf(job?.state, job?.priority);
  }

  async isJobInState(state: string, jobId: string): Promise<boolean> {
    return (await this.getState(jobId)) === (state === "wait" ? "waiting" : state);
  }

  async isFinished(jobId: string, returnValue = false): Promise<number | [number, string]> {
    const job = await this.store.job(refOf(jobId), "read");
    let status: [number, string] = [0, ""];
    if (job === undefined) status = [-1, jobError("gone", { jobId: this.toKey(jobId), command: "isFinished" }).message];
    else if (job.state === "completed") status = [1, textOf(job.result ?? "null")];
    else if (job.state === "dead") status = [2, textOf(job.last_error ?? "")];
    return returnValue ? status : status[0];
  }

  async getDeduplicationJobId(deduplicationId: string): Promise<string | null> {
    const name = dedupNameOf(deduplicationId);
    const [id, noted] = await Promise.all(
      [name, `%of:${name}`].map((key) => this.store.command<Bytes | null>("GET", `de:${key}`)),
    );
    if (!id) return null;
    return jobIdOf(noted?.startsWith(id) ? noted.slice(id.length) : ((await this.store.job(id))?.alias ?? id));
  }

  async getJobLogs(
    jobId: string,
    start: number,
    end: number,
    asc: boolean,
  ): Promise<{ logs: string[]; count: number }> {
    const job = await this.store.job(refOf(jobId));
    if (job === undefined) return { logs: [], count: 0 };
    const key = `job:${job.id}:logs`;
    const [lines, count] = await Promise.all([
      this.store.command<Bytes[]>("LRANGE", key, ...(asc ? [start, end] : [-end - 1, -start - 1])),
      this.store.command<number>("LLEN", key),
    ]);
    return { logs: (asc ? lines : lines.reverse()).map(textOf), count };
  }

  getCounts(types: JobType[], delayedTimestamp?: number): Promise<number[]> {
    return Promise.all(
      types.map((type) =>
        type === "delayed" && delayedTimestamp !== undefined
          ? this.store.command<number>("ZCOUNT", "schedule", "-inf", `(${delayedTimestamp}`)
          : countState(this.store, type),
      ),
    );
  }

  getCountsPerPriority(priorities: number[]): Promise<number[]> {
    return Promise.all(
      priorities.map((level) => this.store.command<number>("ZCOUNT", "pending", level - 0.5, `(${level + 0.5}`)),
    );
  }

  getRanges(types: JobType[], start = 0, end = 1, asc = false): Promise<[string][]> {
    const pages = types.map(async (type) => {
      const ids = (await listState(this.store, type, start, end, asc)).map((job) => jobIdOf(job.alias ?? job.id));
      return (asc && LISTS.has(type) ? ids.reverse() : ids) as [string];
    });
    return Promise.all(pages);
  }

  async getDependencyCounts(jobId: string, types: string[]): Promise<number[]> {
    const children = await readChildren(this.store, refOf(jobId));
    return types.map((type) => children.filter(({ status }) => status === type).length);
  }

  async getDependencies(jobId: string, opts: DependenciesOpts = {}): Promise<Dependencies> {
    const children = await readChildren(this.store, refOf(jobId));
    const statuses = Object.keys(CURSORS) as ChildStatus[];
    const isPaged = statuses.some((status) => opts[status]);
    const found: Record<string, unknown> = {};
    for (const status of statuses) {
      const all = children.filter((child) => child.status === status);
      if (!isPaged) found[status] = shapeOf(all, status);
      else if (opts[status]) {
        const { cursor = 0, count = 20 } = opts[status];
        found[status] = shapeOf(all.slice(cursor, cursor + count), status);
        found[CURSORS[status]] = cursor + count < all.length ? cursor + count : 0;
      }
    }
    return found;
  }

  async getProcessedChildrenValues(jobId: string): Promise<Record<string, string>> {
    return valuesOf(await readChildren(this.store, refOf(jobId)), "processed");
  }

  async getIgnoredChildrenFailures(jobId: string): Promise<Record<string, string>> {
    return valuesOf(await readChildren(this.store, refOf(jobId)), "ignored");
  }

  async paginate(
    key: string,
    opts: { start: number; end: number; fetchJobs?: boolean },
  ): ReturnType<IQueueBackend["paginate"]> {
    const [, jobId, side] = /^(.+):(processed|dependencies)$/s.exec(key.slice(this.toKey("").length)) ?? [];
    if (side === undefined)
      throw new EchoMQError(
        "unsupported",
        `Cannot paginate ${quote(key)}. Only a job's processed and pending dependencies have pages.`,
      );
    const wanted = side === "processed" ? side : "unprocessed";
    const all = (await readChildren(this.store, refOf(jobId))).filter(({ status }) => status === wanted);
    const page = all.slice(opts.start, opts.end < 0 ? undefined : opts.end + 1);
    const jobs = (opts.fetchJobs ? page : []).map(async ({ store, id }) =>
      jobJsonOf((await store.job(id, "read")) ?? { id }, store.name),
    );
    const items = page.map((child) =>
      wanted === "processed" ? { id: child.key, v: resultOf(child) } : { id: child.key },
    );
    return { cursor: "0", items, total: all.length, jobs: await Promise.all(jobs) };
  }

  getMetrics(type: "completed" | "failed", start = 0, end = -1): Promise<[string[], string[], number]> {
    return Promise.all([
      this.store.command<string[]>("HMGET", `metrics:${type}`, "sampled", "sampled_at", "sampled_before"),
      this.store.command<string[]>("LRANGE", `metrics:${type}:points`, start, end),
      this.store.command<number>("LLEN", `metrics:${type}:points`),
    ]);
  }
}
