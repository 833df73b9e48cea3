/**
 * Takes the children that a rerun replaces out of their parent, once they have ended and run their undos.
 *
 * A child is first marked, then cancelled, deleted, and last of all erased from its parent. Each step can be repeated,
 * and the mark tells the run after a crash to go on, even if the child and its data are gone. Its key stays taken until
 * the last step, so no successor starts early, and a successor is added like any new child.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import { isUnfinished, type JobPlace, keyOf, readEach } from "../../command/job-place.ts";
import { type Relisting, type RunningParent, relistChildren } from "../../flow/commands/relist-children.ts";
import { readUncompletedChildren } from "../../flow/read/child-pages.ts";
import { NO_STAMP } from "../../flow/read/child-stamp.ts";
import { type Child, isOwnChild, placeOf, rereadChildren } from "../../flow/read/flow-children.ts";
import { hasWaitingParent, rowState } from "../../flow/read/flow-parents.ts";
import { settleSignals } from "../../flow/relay/flow-delivery.ts";
import { readMarks } from "../../job/job-marks.ts";
import { readOutline, StepCommands } from "../../steps/reading.ts";
import { cancelChild } from "../cancel/cancel-workflow.ts";
import { CancelledTree } from "../cancel/cancelled-tree.ts";
import { removeSuperseded } from "./superseded-children.ts";

const STOP = { cause: "requested", reason: "a rerun of its parent has replaced it" } as const;

/** Why a child cannot be replaced, and what an operator can do. */
const OBSTACLES = {
  committed: "has passed a commit. To repeat its work anyway, let it complete and rerun this job, or remove it",
  clean_up_failed: "has a failed clean-up. Retry it with cleanUp, or complete its undo by hand",
  completed: "has completed instead of being undone. To repeat its work anyway, rerun this job",
} as const;

/** What a replacement depends on. */
interface Inspection {
  readonly child: Child;
  /** Its uncompleted descendants that no other job needs, after the child itself if the same holds for that. */
  readonly family: readonly Child[];
  readonly hasSteps: boolean;
  readonly obstacle: { readonly reason: keyof typeof OBSTACLES; readonly job: JobPlace } | undefined;
}

/** The replacements of one attempt. */
export class ChildReplacer {
  readonly #engine: Engine;
  readonly #parent: RunningParent;
  readonly #rerunToken: number;
  readonly #tree: CancelledTree;

  constructor(engine: Engine, parent: RunningParent, rerunToken: number) {
    this.#engine = engine;
    this.#parent = parent;
    this.#rerunToken = rerunToken;
    this.#tree = new CancelledTree(engine, parent);
  }

  /**
   * Returns the children that have yet to end. Call it again for those.
   *
   * @throws EchoMQError `would_lose_work`, which blocks the parent, if a child has work that cannot be undone.
   */
  async replace(children: readonly Child[]): Promise<Child[]> {
    if (children.length === 0) return [];
    const found = await this.#inspectAll(children);
    const unmarked = found.filter(({ child }) => child.stamp?.fate !== "replaced");
    await this.#relist(unmarked.map((each) => this.#marked(each)));
    const stopping = await readEach(found, async ({ child, family }) =>
      (await this.#stop(child, family)) ? [child] : [],
    );
    const left = new Set(stopping.flat());
    // A child can have passed a commit, failed an undo or completed since it was read.
    await this.#settle(children);
    const ids = children.filter((child) => !left.has(child)).map(({ id }) => id);
    const ended = await rereadChildren(this.#engine, this.#parent, ids);
    await this.#inspectAll(ended);
    await removeSuperseded(this.#engine, ended, this.#parent);
    // A failure that arrived after its child was erased would fail the parent.
    await this.#settle(ended);
    await this.#relist(await readEach(ended, (child) => this.#erased(child)));
    return [...left];
  }

  /** Throws before any child is cancelled. One that is in the way is marked, so that its completion frees nothing. */
  async #inspectAll(children: readonly Child[]): Promise<Inspection[]> {
    const found = await readEach(children, (child) => this.#inspect(child));
    const stuck = found.filter(({ obstacle }) => obstacle !== undefined);
    const [{ child, obstacle } = {}] = stuck;
    if (obstacle === undefined) return found;
    const held = ({ child: each }: Inspection) => ({
      ...each,
      stamp: { ...NO_STAMP, ...each.stamp, heldBy: this.#rerunToken },
    });
    await this.#relist(stuck.map((each) => ({ child: held(each) })));
    const { reason, job } = obstacle;
    const message = `The rerun cannot replace the child ${quote(child?.key)}, because job ${job.id} in ${quote(job.queueName)} ${OBSTACLES[reason]}`;
    throw new EchoMQError("would_lose_work", message, { details: { ...job, reason, needsDeploy: true } });
  }

  async #inspect(child: Child): Promise<Inspection> {
    const job = placeOf(child);
    if (child.state === "done") {
      const isHeld = child.stamp?.heldBy === this.#rerunToken;
      return { child, family: [], hasSteps: false, obstacle: isHeld ? { reason: "completed", job } : undefined };
    }
    const family = await this.#readFamily(child, this.#parent, new Set());
    // Cancelling a job without steps deletes its list of children.
    const jobs = new Map(
      [...family.map(placeOf), ...(await this.#tree.readFamily(job)).slice(1)].map((each) => [keyOf(each), each]),
    );
    const read = await readEach([...jobs.values()], async (each) => ({ job: each, ...(await this.#readWork(each)) }));
    const [obstacle] = read.flatMap(({ job: each, reason }) => (reason === undefined ? [] : [{ reason, job: each }]));
    return { child, family, hasSteps: read.some(({ hasSteps }) => hasSteps), obstacle };
  }

  async #readFamily(child: Child, parent: JobPlace, seen: Set<string>): Promise<Child[]> {
    const job = placeOf(child);
    if (seen.has(keyOf(job))) return [];
    seen.add(keyOf(job));
    if (!(await isOwnChild(this.#engine, child)) || (await hasWaitingParent(this.#engine, job, parent))) return [];
    const below = await readUncompletedChildren(this.#engine, job);
    return [child, ...(await readEach(below, (each) => this.#readFamily(each, job, seen))).flat()];
  }

  async #readWork(job: JobPlace): Promise<{ hasSteps: boolean; reason?: "committed" | "clean_up_failed" }> {
    const { state, status, hasSteps } = await readMarks(this.#engine, job);
    if (!hasSteps || state === "completed") return { hasSteps };
    if (status === "clean_up_failed") return { hasSteps, reason: status };
    const read = await readOutline(new StepCommands(this.#engine, job));
    const steps = read === "gone" ? [] : [...read.journal.entries.values()];
    return steps.some(({ commit, committed }) => commit ?? committed)
      ? { hasSteps, reason: "committed" }
      : { hasSteps };
  }

  /** From now on, the child's death does not fail its parent. */
  #marked({ child, hasSteps }: Inspection): Relisting {
    const stamp = { ...NO_STAMP, ...child.stamp, fate: "replaced", heldBy: hasSteps ? this.#rerunToken : 0 } as const;
    return { child: { ...child, policy: "ignore", stamp } };
  }

  /**
   * Returns whether any job has yet to end. A job that is cancelled stops its own children, but a dead one does not.
   */
  async #stop(child: Child, family: readonly Child[]): Promise<boolean> {
    if (family.length === 0) return false;
    if (await cancelChild(this.#tree, child, STOP)) return true;
    for (const each of family.slice(1)) if (await cancelChild(this.#tree, each, STOP)) return true;
    return false;
  }

  /** A job that stays for another's sake can still report to this parent, which must then know to ignore it. */
  async #erased(child: Child): Promise<Relisting> {
    const state = child.state === "done" ? undefined : await rowState(this.#engine, placeOf(child));
    if (state !== "dead" && !isUnfinished(state)) return { child, outcome: "deleted" };
    return { child: { ...child, state: "forgotten", key: undefined, stamp: undefined } };
  }

  async #settle(children: readonly Child[]): Promise<void> {
    for (const queue of new Set(children.map(({ queueName }) => queueName))) await settleSignals(this.#engine, queue);
  }

  #relist(changes: readonly Relisting[]): Promise<void> {
    return relistChildren(this.#engine, this.#parent, changes);
  }
}
