/** Lists the flows that are unfinished or dead, each with the job that holds it up. */

import * as v from "valibot";
import { type JobPlace, readFields } from "../../../features/command/job-place.ts";
import { readBlockersFirst } from "../../../features/flow/read/flow-blockers.ts";
import { placeOf } from "../../../features/flow/read/flow-children.ts";
import { readParents } from "../../../features/flow/read/flow-parents.ts";
import { bytesOf, textOf } from "../../../protocol/bytes.ts";
import { jobKey } from "../../../protocol/key.ts";
import { childrenKey } from "../../../transition/store/keys.ts";
import { type QueuedJob, scanQueues } from "./all-queues.ts";
import { endpoint, ignoreDenied, OPTIONAL_TEXT, type Services } from "./endpoint.ts";
import { concernOfWorkers } from "./overview.ts";

/** A search for the cause examines this many children of each parent, and this many jobs in all. */
const CHILDREN_MAX = 4;
const JOBS_MAX = 16;

/** Most urgent first. */
const STATUSES = ["dead", "stuck", "running"] as const;

/** A job that a flow waits for or died of. With a `problem`, it cannot proceed by itself. */
export interface Cause extends JobPlace {
  readonly name: string | undefined;
  readonly problem: "dead" | "missing" | "paused" | "no-workers" | undefined;
}

/** Follows a parent's blockers down to one with a problem, or else to the first that it waits for. */
export async function findCause(
  services: Services,
  parent: JobPlace,
  budget = { jobs: JOBS_MAX },
): Promise<Cause | undefined> {
  const limits = { blockers: CHILDREN_MAX, completed: 0 };
  const children = (await readBlockersFirst(services.engine, parent, limits).catch(ignoreDenied))?.children ?? [];
  let first: Cause | undefined;
  for (const child of children) {
    const place = placeOf(child);
    const isBlocker = child.state === "failed" || child.state === "open";
    if (!isBlocker || !services.directory.isShown(place.queueName) || budget.jobs-- <= 0) continue;
    const fields = await readFields(services.engine, place, "state", "name").catch(ignoreDenied);
    if (fields === undefined) continue;
    const [state, name] = fields;
    const isParent = state === "awaiting_children" || state === "dead";
    const below = isParent ? await findCause(services, place, budget) : undefined;
    const problem = problemOf(services, place, { state, hasFailed: child.state === "failed" });
    // A dead job's unfinished children did not cause its death.
    const isBelow = below !== undefined && (state !== "dead" || below.problem === "dead");
    const cause = isBelow ? below : { ...place, name: name === undefined ? child.key : textOf(name), problem };
    if (cause.problem !== undefined) return cause;
    first ??= cause;
  }
  return first;
}

function problemOf(
  { sampler }: Services,
  { queueName }: JobPlace,
  { state, hasFailed }: { state: string | undefined; hasFailed: boolean },
): Cause["problem"] {
  if (state === "dead") return "dead";
  // An unfinished child that is not stored has just completed, and its result is on the way.
  if (state === undefined) return hasFailed ? "missing" : undefined;
  const sample = sampler.samples.get(queueName);
  return state === "pending" && sample !== undefined ? concernOfWorkers(sample) : undefined;
}

async function readFlow(services: Services, job: QueuedJob) {
  const { engine } = services;
  const hasChildren = async () =>
    Number(await engine.command(["HLEN", childrenKey(jobKey(bytesOf(job.queue), job.id))])) > 0;
  if (job.state === "dead" && !(await hasChildren())) return undefined;
  if ((await readParents(engine, job.queue, job.id)).length > 0) return undefined;
  const place = { id: job.id, queueName: job.queue };
  const cause = await findCause(services, place);
  if (job.state === "dead") {
    const hasFailedChild = cause?.problem === "dead" || cause?.problem === "missing";
    return { ...job, status: "dead" as const, cause: hasFailedChild ? cause : undefined };
  }
  const status: (typeof STATUSES)[number] = cause?.problem ? "stuck" : "running";
  return { ...job, status, cause };
}

/** One page of top-level jobs. */
export const flows = endpoint(
  { status: v.exactOptional(v.picklist(STATUSES)), search: OPTIONAL_TEXT, cursor: OPTIONAL_TEXT },
  async (services, { status, ...input }) => {
    const only = status === "dead" ? "dead" : "awaiting_children";
    const states = status === undefined ? (["awaiting_children", "dead"] as const) : ([only] as const);
    const rowOf = async (job: QueuedJob) => {
      const row = await readFlow(services, job);
      return status === undefined || row?.status === status ? row : undefined;
    };
    const page = await scanQueues(services, { ...input, states, rowOf });
    const rank = (row: (typeof page.rows)[number]) => STATUSES.indexOf(row.status);
    page.rows.sort((a, b) => rank(a) - rank(b) || (a.createdAt - b.createdAt) * (a.status === "dead" ? -1 : 1));
    // The released fields of this route.
    const roots = page.rows.filter((row) => row.status !== "dead").sort((a, b) => a.createdAt - b.createdAt);
    return { ...page, roots, isTruncated: page.cursor !== undefined };
  },
);
