/** Finds the job that holds up a flow, or that made it fail. */

import { ifDenied } from "../../../core/engine/connection-errors.ts";
import { isNameHandled } from "../../../features/admin/worker-registry.ts";
import { type JobPlace, readEach } from "../../../features/command/job-place.ts";
import { QueueKeys } from "../../../features/command/queue-keys.ts";
import { readFirstChildren } from "../../../features/flow/read/child-pages.ts";
import { type Child, placeOf } from "../../../features/flow/read/flow-children.ts";
import { type Candidate, type JobSummary, readCandidate } from "../../../features/search/job-summary.ts";
import { withWait } from "../../../features/search/scheduled-waits.ts";
import { FPAGE_LIMIT_MAX } from "../../../transition/spec-names.generated.ts";
import type { Services } from "./endpoint.ts";
import { LaneHolders } from "./lane-holders.ts";
import { concernOfWorkers } from "./overview.ts";

/** A search examines this many jobs. It takes a parent's oldest children, as many as one read returns. */
const JOBS_MAX = 2000;
const CHILDREN_MAX = FPAGE_LIMIT_MAX;

/** Finding a parent's children takes about this many commands, which are charged like jobs. */
const PARENT_COST = 5;

type Problem = "dead" | "missing" | "blocked" | "paused" | "lane-paused" | "lane-held" | "no-workers" | "no-handler";

/** A job that a flow waits for or died of. With a `problem`, it cannot proceed by itself. */
export interface Cause extends JobPlace {
  readonly name: string | undefined;
  readonly problem: Problem | undefined;
  readonly isRetrying: boolean;
  /** The jobs between it and the parent that was searched. */
  readonly path: readonly JobPlace[];
  /** For `lane-held`: the job that holds its ordered lane, or the one that holds that job up. */
  readonly behind?: Cause;
}

/** A job, if it is stored, and what it is as a cause by itself. */
interface Examined {
  readonly job: JobSummary | undefined;
  readonly own: Cause;
}

/** One search below a parent. */
export class CauseSearch {
  /** The budget used so far. */
  scanned = 0;
  /** Whether it has passed over unfinished children. */
  isPartial = false;
  readonly #services: Services;
  readonly #lanes: LaneHolders;
  /** The holders of lanes that it has examined. Many children can wait for one, and so can the holder's own. */
  readonly #seenHolders = new Set<string>();

  constructor(services: Services, lanes = new LaneHolders(services.engine)) {
    this.#services = services;
    this.#lanes = lanes;
  }

  /** Follows a parent's blockers down to one with a problem, or else to one that retries, or else to the first. */
  async find(parent: JobPlace): Promise<Cause | undefined> {
    const children = await readEach(await this.#readBlockers(parent), (child) => this.#examine(placeOf(child), child));
    const causes: Cause[] = [];
    // Children that have a problem come first, so that the budget is not spent below their healthy siblings.
    for (const child of children.toSorted((a, b) => Number(!a.own.problem) - Number(!b.own.problem))) {
      const cause = await this.#follow(child);
      if (cause.problem !== undefined) return cause;
      causes.push(cause);
    }
    return causes.find(({ isRetrying }) => isRetrying) ?? causes[0];
  }

  /** Looks at what a job waits for in turn: its children, or the holder of its ordered lane. */
  async #follow({ job, own }: Examined): Promise<Cause> {
    if (job !== undefined && mayHaveChildren(job)) return deeperOf(own, await this.find(own));
    if (job?.state !== "pending" || job.lane === undefined || own.problem !== undefined) return own;
    const { queueName } = own;
    const { isPaused, holderIds } = await this.#lanes.read(queueName, job.lane);
    if (isPaused) return { ...own, problem: "lane-paused" };
    for (const id of holderIds) {
      if (id === own.id || this.#seenHolders.has(id + queueName)) continue;
      this.#seenHolders.add(id + queueName);
      this.scanned += 1;
      const holder = await this.#examine({ id, queueName });
      const cause = holder.own.problem === undefined ? await this.#follow(holder) : holder.own;
      if (cause.problem !== undefined) return { ...own, problem: "lane-held", behind: cause.behind ?? cause };
    }
    return own;
  }

  /** The failed children, and then the unfinished ones. */
  async #readBlockers(parent: JobPlace): Promise<Child[]> {
    const { engine, directory } = this.#services;
    const most = Math.min(CHILDREN_MAX, JOBS_MAX - this.scanned);
    this.isPartial ||= most <= 0;
    if (most <= 0) return [];
    const read = await readFirstChildren(engine, parent, { failed: most, open: most }).catch(ifDenied);
    const { children = [], total = 0 } = read ?? {};
    this.isPartial ||= children.length >= most && total > most;
    const blockers = children.sort((a, b) => Number(a.state === "open") - Number(b.state === "open")).slice(0, most);
    this.scanned += PARENT_COST + blockers.length;
    return blockers.filter(({ queueName }) => directory.isShown(queueName));
  }

  async #examine(place: JobPlace, child?: Child): Promise<Examined> {
    const found = await readCandidate(this.#services.engine, new QueueKeys(place.queueName), place.id).catch(ifDenied);
    const { name = child?.key, isRetrying = false } = found?.job ?? {};
    // An unfinished child that is not stored has just completed, and its result is on the way.
    const ifAbsent = child?.state === "failed" ? "missing" : undefined;
    const problem = found === undefined ? ifAbsent : await this.#problemOf(place.queueName, found);
    return { job: found?.job, own: { ...place, name, problem, isRetrying, path: [] } };
  }

  async #problemOf(queueName: string, { job, hasStopped }: Candidate): Promise<Cause["problem"]> {
    const { engine, sampler } = this.#services;
    if (job.state === "dead") return "dead";
    if (job.blocked !== undefined || hasStopped) return "blocked";
    const sample = sampler.samples.get(queueName);
    if (sample === undefined || (job.state !== "pending" && job.state !== "scheduled")) return undefined;
    const keys = new QueueKeys(queueName);
    const concern = concernOfWorkers(sample);
    const live = sample.workers.filter(({ isSilent }) => !isSilent);
    // A worker delays a job for which it has no handler, so such a job is rarely due.
    if (concern === undefined && job.attempts > 0 && !isNameHandled(live, job.name)) return "no-handler";
    if (job.state === "scheduled") {
      const dueAt = concern && (await withWait(engine, keys, job)).dueAt;
      return dueAt !== undefined && dueAt <= sampler.now ? concern : undefined;
    }
    return concern;
  }
}

function mayHaveChildren({ state, isWorkflow }: JobSummary): boolean {
  return state === "awaiting_children" || state === "dead" || (state === "scheduled" && isWorkflow === true);
}

/** Chooses between a child and the cause below it. */
function deeperOf(own: Cause, below: Cause | undefined): Cause {
  // A dead job's unfinished children did not cause its death.
  if (below === undefined || (own.problem ?? below.problem) !== below.problem) return own;
  return { ...below, path: [{ id: own.id, queueName: own.queueName }, ...below.path] };
}
