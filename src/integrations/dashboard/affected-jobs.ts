/** Finds the relatives that a bulk action reaches through its jobs, by the links and rules that the engine follows. */

import type { Engine } from "../../core/engine/engine.ts";
import { type JobPlace, keyOf, readEach } from "../../features/command/job-place.ts";
import { isStillWaiting, readLinks } from "../../features/flow/read/flow-parents.ts";
import { readMarks } from "../../features/job/job-marks.ts";
import { readCancelledChildren } from "../../features/recovery/cancel/cancel-workflow.ts";
import { readRetryEffects } from "../../features/recovery/retry/retry-effects.ts";
import { requiredChildren, unseen } from "../../features/recovery/retry/retry-plan.ts";
import { endedAtOf } from "../../features/recovery/retry/retry-terms.ts";
import type { BulkChange } from "./counted-jobs.ts";

export type AffectedKind = "parent_dies" | "workflow_fails" | "parent_goes_on" | "child_cancelled" | "child_retried";

export interface AffectedJob extends JobPlace {
  readonly kind: AffectedKind;
}

/** The result can have a job twice, and some of `jobs` themselves. */
export async function readAffected(
  engine: Engine,
  change: BulkChange,
  jobs: readonly JobPlace[],
): Promise<AffectedJob[]> {
  const children = async (kind: AffectedKind, read: (engine: Engine, job: JobPlace) => Promise<JobPlace[]>) =>
    (await readEach(jobs, (job) => read(engine, job))).flat().map(({ id, queueName }) => ({ id, queueName, kind }));
  if (change === "promote") return [];
  if (change === "retry") return await children("child_retried", readRetriedChildren);
  const parents = await readLosingParents(engine, jobs);
  return change === "remove" ? parents : [...parents, ...(await children("child_cancelled", readCancelledChildren))];
}

/** The parents that still wait for the jobs, and those that wait for a parent which dies of that. */
async function readLosingParents(engine: Engine, jobs: readonly JobPlace[]): Promise<AffectedJob[]> {
  const found: AffectedJob[] = [];
  const seen = new Set(jobs.map(keyOf));
  for (let level = jobs; level.length > 0;) {
    const links = (await readEach(level, (job) => readLinks(engine, job))).flat();
    const waiting = await readEach(links, async (link): Promise<AffectedJob[]> => {
      if (!(await isStillWaiting(engine, link))) return [];
      const { id, queueName, isRequired } = link;
      if ((await readMarks(engine, link)).hasSteps) return [{ id, queueName, kind: "workflow_fails" }];
      return [{ id, queueName, kind: isRequired ? "parent_dies" : "parent_goes_on" }];
    });
    const parents = waiting.flat();
    for (const parent of parents) found.push(parent);
    level = unseen(
      parents.filter(({ kind }) => kind === "parent_dies"),
      seen,
    );
  }
  return found;
}

/** The dead descendants that run again with a dead job: the required ones, and those that a workflow has called. */
export async function readRetriedChildren(engine: Engine, top: JobPlace): Promise<(JobPlace & { endedAt: number })[]> {
  const dead = [];
  const seen = new Set([keyOf(top)]);
  const childrenOf = async (job: JobPlace) => [
    ...(await requiredChildren(engine, job)),
    ...((await readRetryEffects(engine, job))?.calls ?? []),
  ];
  for (let level = [top]; level.length > 0;) {
    const children = unseen((await readEach(level, childrenOf)).flat(), seen);
    level = [];
    for (const [job, marks] of await readEach(
      children,
      async (job) => [job, await readMarks(engine, job, "finished_at")] as const,
    )) {
      if (marks.state === "dead") dead.push({ ...job, endedAt: endedAtOf(marks.finished_at) });
      if (marks.state === "dead" || marks.state === "awaiting_children") level.push(job);
    }
  }
  return dead;
}
