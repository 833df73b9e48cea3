/** Lists the flows and workflows that wait for children or have died, each with the job that holds it up. */

import * as v from "valibot";
import { ifDenied } from "../../../core/engine/connection-errors.ts";
import { listKey } from "../../../features/admin/list-key.ts";
import { cursorAfter, type Place, readScoredPage } from "../../../features/command/id-page.ts";
import { type JobPlace, readEach } from "../../../features/command/job-place.ts";
import { QueueKeys } from "../../../features/command/queue-keys.ts";
import { openChildren } from "../../../features/flow/read/flow-children.ts";
import { readParents, rowState } from "../../../features/flow/read/flow-parents.ts";
import { readCandidate } from "../../../features/search/job-summary.ts";
import { isValidId } from "../../../protocol/id.ts";
import { childrenKey, dependenciesKey } from "../../../transition/store/keys.ts";
import { type PageRequest, scanQueues } from "./all-queues.ts";
import { endpoint, OPTIONAL_TEXT, type Services } from "./endpoint.ts";
import type { QueuedJob } from "./find-job.ts";
import { CauseSearch } from "./flow-cause.ts";
import { LaneHolders } from "./lane-holders.ts";

/** Most urgent first. */
const STATUSES = ["dead", "stuck", "running"] as const;

/** A workflow that waits for a child is `scheduled`. */
const STATES = ["awaiting_children", "scheduled", "dead"] as const;

/** Most scheduled and dead jobs have no children, which one small command shows for several of them. */
const PROBED_AT_ONCE = 500;
const PROBED_TOGETHER = 25;
const PAGE_FLOWS = 50;

/** How far up the search for a job's flow goes. */
const DEPTH_MAX = 100;

type Status = (typeof STATUSES)[number];
type State = (typeof STATES)[number];
type Flow = Awaited<ReturnType<typeof flowOf>>;

/** One page of top-level jobs. The ID of any job finds the flow that it is in. */
export const flows = endpoint(
  { status: v.exactOptional(v.picklist(STATUSES)), search: OPTIONAL_TEXT, cursor: OPTIONAL_TEXT },
  async (services, { status, ...input }) => {
    const lanes = new LaneHolders(services.engine);
    const page = await scanQueues(services, {
      ...input,
      states: STATES.filter((state) => status === undefined || (status === "dead") === (state === "dead")),
      readPage: (request) => readFlows(services, request, { status, lanes }),
      exactRows: async (jobs) => (await readEach(jobs, (job) => flowAround(services, job))).flat(),
    });
    const rows = [...new Map(page.rows.map((row) => [row.id + row.queue, row])).values()];
    const rank = (row: Flow) => STATUSES.indexOf(row.status);
    rows.sort((a, b) => rank(a) - rank(b) || (a.createdAt - b.createdAt) * (a.status === "dead" ? -1 : 1));
    return { ...page, rows };
  },
);

/** Scheduled jobs are read from the end, where those are that wait without a time limit. */
async function readFlows(
  services: Services,
  request: PageRequest<State>,
  { status, lanes }: { status: Status | undefined; lanes: LaneHolders },
) {
  const { queue, state, cursor, budget, select } = request;
  const [{ engine }, keys] = [services, new QueueKeys(queue.name)];
  const [key, ascending] = [listKey(keys, state, undefined), state === "awaiting_children"];
  const page = await readScoredPage(engine, { key, cursor, limit: PROBED_AT_ONCE, ascending });
  const likely = state === "awaiting_children" ? page : await withoutChildless(services, request, page);
  const members = await readEach(likely, async (member) => {
    const place = { id: member.id, queueName: queue.name };
    const found = (await hasChildren(services, place, state)) && (await readCandidate(engine, keys, member.id));
    const [job] = select(found && found.job.state === state ? [found.job] : []);
    return job !== undefined && (await readShownParent(services, place)) === undefined ? [{ member, job }] : [];
  });
  const rows: Flow[] = [];
  let scanned = likely.length;
  for (const { member, job } of members.flat()) {
    const search = new CauseSearch(services, lanes);
    const flow = await flowOf(job, search);
    scanned += search.scanned;
    if (flow.status === (status ?? flow.status)) rows.push(flow);
    const isFull = rows.length === PAGE_FLOWS || scanned >= budget;
    if (isFull && member !== page.at(-1)) return { rows, cursor: cursorAfter(member), scanned };
  }
  const last = page[PROBED_AT_ONCE - 1];
  return { rows, cursor: last && cursorAfter(last), scanned };
}

/** Leaves out the groups of jobs in which none has children, so that a request gets past 200,000 such jobs. */
async function withoutChildless({ engine }: Services, { queue, state }: PageRequest<State>, page: Place[]) {
  const [keys, keyOf] = [new QueueKeys(queue.name), state === "dead" ? childrenKey : dependenciesKey];
  const jobs = page.filter(({ id }) => isValidId(id));
  const groups = Map.groupBy(jobs, (_, at) => Math.floor(at / PROBED_TOGETHER));
  const kept = await readEach([...groups.values()], async (group) =>
    (await engine.command(["EXISTS", ...group.map(({ id }) => keyOf(keys.row(id)))])) === 0 ? [] : group,
  );
  return kept.flat();
}

/** The row of the flow that a job is in, if it has one. */
async function flowAround(services: Services, { id, queue }: QueuedJob): Promise<Flow[]> {
  let root: JobPlace = { id, queueName: queue };
  for (let depth = 0; depth < DEPTH_MAX; depth++) {
    const parent = await readShownParent(services, root);
    if (parent === undefined) break;
    root = parent;
  }
  const job = (await readCandidate(services.engine, new QueueKeys(root.queueName), root.id))?.job;
  if (job === undefined || !(await hasChildren(services, root, job.state))) return [];
  return [await flowOf({ ...services.redactor.summary(job), queue: root.queueName }, new CauseSearch(services))];
}

/** For an unfinished job, only the children that it waits for count. */
async function hasChildren({ engine }: Services, { id, queueName }: JobPlace, state: string): Promise<boolean> {
  if (!isValidId(id) || state === "completed") return false;
  if (state !== "dead") return state === "awaiting_children" || (await openChildren(engine, queueName, id)) > 0;
  return Number(await engine.command(["HLEN", childrenKey(new QueueKeys(queueName).row(id))])) > 0;
}

/** A job whose parents are hidden or deleted is at the top of what the page can show. */
async function readShownParent({ engine, directory }: Services, job: JobPlace): Promise<JobPlace | undefined> {
  for (const parent of await readParents(engine, job.queueName, job.id))
    if (directory.isShown(parent.queueName) && (await rowState(engine, parent).catch(ifDenied))) return parent;
  return undefined;
}

/** With `isPartial`, a job that was not examined may hold the flow up. */
async function flowOf(job: QueuedJob, search: CauseSearch) {
  const cause = await search.find({ id: job.id, queueName: job.queue });
  if (job.state === "dead") {
    const hasFailedChild = cause?.problem === "dead" || cause?.problem === "missing";
    return { ...job, status: "dead" as Status, cause: hasFailedChild ? cause : undefined, isPartial: false };
  }
  const status: Status = cause?.problem !== undefined || job.blocked !== undefined ? "stuck" : "running";
  return { ...job, status, cause, isPartial: status === "running" && search.isPartial };
}
