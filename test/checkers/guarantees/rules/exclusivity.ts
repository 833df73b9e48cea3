/** Guarantee 2: order and exclusivity last until a job is finished, and no operator action gets around them. */

import { type Add, type Call, type Facts, NEVER, nameOf, type Run, sharedKeyOf } from "../facts.ts";
import { isDamaged } from "../folder/folder-facts.ts";
import { derivesLanes, type JobSpec, type Options, takesDefinition } from "../program.ts";

/** The groups of which only one job may be under way, among those that this run belongs to. */
function groupsOf(facts: Facts, run: Run): string[] {
  const groups = isOrdered(facts, run.queue, run.lane) ? [`the ordered lane ${run.lane} of ${run.queue}`] : [];
  const job = facts.jobs.get(run.label);
  // Reassigning a job asks for the rules of its new lane instead of those of a lane that EchoMQ chose.
  if (job === undefined || isMoved(facts, run.id, "reassign")) return groups;
  if (facts.program.steps.some((step) => step.do === "send" && step.jobs[0] === job))
    groups.push(`the key ${job.label}`);
  const mode = job.opts?.["deduplication"] as Options | undefined;
  if (mode !== undefined && mode["ttl"] === undefined && mode["policy"] !== "short") {
    groups.push(`the deduplication ID ${sharedKeyOf(job)}`);
  }
  const isExclusive = facts.program.steps.some(
    (step) => step.do === "schedule" && step.template === job && /skip|queue/.test(String(step.repeat["overlap"])),
  );
  return isExclusive ? [...groups, `the scheduler ${job.label}`] : groups;
}

/** A default of the queue, for the lanes to which programs give no settings of their own. */
function laneDefault(facts: Facts, queue: string, lane: unknown, setting: string): unknown {
  if (!String(lane).startsWith("tenant-")) return undefined;
  const calls = facts.callsTo("setLimits").filter(({ step }) => step.do === "call" && step.queue === queue);
  const isStored = facts.program.isDefined && facts.callsTo("waitUntilReady").some((call) => call.queue === queue);
  const changes = [isStored ? facts.program.declaredLimits : undefined, ...calls.map(({ args: [change] }) => change)];
  const values = changes.map((change) => (change as { lanes?: Options } | undefined)?.lanes?.[setting]);
  return values.findLast((value) => value !== undefined);
}

function isOrdered(facts: Facts, queue: string, lane: unknown): boolean {
  if (laneDefault(facts, queue, lane, "ordered") === true) return true;
  return facts.callsTo("ordered").some(({ step }) => step.do === "call" && step.queue === queue && step.lane === lane);
}

function isMoved(facts: Facts, id: string, methods: string): boolean {
  return facts.callsTo(methods).some((call) => call.id === id);
}

/** Whether a suspended job may have been waiting for this one. */
function mayBeAwaited(facts: Facts, label: string): boolean {
  const job = facts.jobs.get(label);
  return [...facts.jobs.values()].some(
    (parent) => parent.spawns !== undefined && facts.descendantsOf(parent).has(job!),
  );
}

function* rivalsOf(facts: Facts, run: Run): Iterable<[rival: Run, group: string]> {
  const groups = groupsOf(facts, run);
  if (groups.length === 0) return;
  for (const rival of facts.runs) {
    if (rival.id === run.id || rival.start.order < run.start.order || rival.isCutOff) continue;
    const group = groupsOf(facts, rival).find((each) => groups.includes(each));
    if (group !== undefined) yield [rival, group];
  }
}

/** A handler whose job was taken from it, or that has suspended its job, learns of that a moment later. */
export function isSurelyRunning(facts: Facts, run: Run): boolean {
  // A job whose steps are lost fails as soon as the worker reads them, which can be before its handler has ended.
  if (isDamaged(facts, run.id)) return false;
  const isTaken = facts.callsTo("remove removeFlow drain", undefined, run.stop).length > 0;
  // A sandbox can be terminated before it reports the end of its run.
  const hasUnknownEnd = run.stop === NEVER && facts.worker(run.worker)?.options?.["sandbox"] !== undefined;
  return !run.isCutOff && !isTaken && !hasUnknownEnd && facts.jobs.get(run.label)?.spawns === undefined;
}

export function* exclusiveJobsNeverOverlap(facts: Facts): Iterable<string> {
  for (const run of facts.runs.filter((each) => isSurelyRunning(facts, each))) {
    for (const [rival, group] of rivalsOf(facts, run)) {
      if (rival.start.order < run.stop.order) yield `${nameOf(rival)} started while ${nameOf(run)} ran in ${group}`;
    }
  }
}

/** A job that runs again without an operator's retry was unfinished in between. */
export function* exclusivityLastsBetweenRuns(facts: Facts): Iterable<string> {
  for (const run of facts.runs) {
    const next = facts.runsOf(run.id).find((each) => each.start.order > run.start.order);
    if (next === undefined || next.label !== run.label || facts.mayHaveRetried(run.id, run.start, next.start)) continue;
    if (isMoved(facts, run.id, "reassign") || mayBeResent(facts, run)) continue;
    const hasChildren = facts.jobs.get(run.label)?.spawns !== undefined;
    for (const [rival, group] of rivalsOf(facts, run)) {
      if (rival.start.order > next.start.order) continue;
      // Awaited jobs may pass a suspended job, which may in turn resume between their attempts.
      const isPassing = hasChildren && mayBeAwaited(facts, rival.label);
      const isResuming =
        mayBeAwaited(facts, run.label) &&
        (mayBeAwaited(facts, rival.label) || facts.jobs.get(rival.label)?.spawns !== undefined);
      if (!isPassing && !isResuming) yield `${nameOf(rival)} ran between two runs of ${nameOf(run)} in ${group}`;
    }
  }
}

/** An add whose reply was lost can store its job again after the job has finished. */
export function mayBeResent(facts: Facts, run: Run): boolean {
  if (!facts.hasLostReplies) return false;
  const add = facts.adds.find(({ job }) => job.label === run.label);
  return add === undefined || add.call.end.order > run.start.order;
}

export function* orderedLanesKeepOrder(facts: Facts): Iterable<string> {
  const isInLine = ({ job, id, outcome, call }: Add) =>
    outcome === "added" &&
    /^add(?:Bulk)?$/.test(call.method) &&
    isOrdered(facts, job.queue, job.opts?.["lane"]) &&
    !job.opts?.["lifo"] &&
    sharedKeyOf(job) === undefined &&
    !isMoved(facts, id, "reassign changePriority");
  const line = facts.adds.filter(isInLine);
  const isPeer = (one: JobSpec, other: JobSpec) =>
    one.queue === other.queue &&
    one.opts?.["lane"] === other.opts?.["lane"] &&
    one.opts?.["priority"] === other.opts?.["priority"];
  for (const [at, earlier] of line.entries()) {
    for (const later of line.slice(at + 1)) {
      const isBefore = earlier.call === later.call || earlier.call.end.order < later.call.begin.order;
      const [first, second] = [facts.runsOf(earlier.id)[0], facts.runsOf(later.id)[0]];
      if (!isBefore || !isPeer(earlier.job, later.job) || first === undefined || second === undefined) continue;
      if (
        first.start.order < second.start.order ||
        facts.mayHaveRetried(first.id, undefined, first.start) ||
        mayBeResent(facts, second)
      )
        continue;
      yield `${nameOf(second)} overtook ${nameOf(first)} in an ordered lane`;
    }
  }
}

/** How many of `runs` were running when `run` started, including itself. */
function countBeside(run: Run, runs: readonly Run[]): number {
  return runs.filter(({ start, stop }) => start.order <= run.start.order && stop.order > run.start.order).length;
}

/** A declared limit binds the workers that have the definition from their first claim, unless another was stored. */
function* declaredConcurrencyHolds(facts: Facts, running: readonly Run[]): Iterable<string> {
  const { isDefined, declaredLimits } = facts.program;
  if (!isDefined || declaredLimits?.["concurrency"] === undefined) return;
  const limit = Number(declaredLimits["concurrency"]);
  const stored = facts.callsTo("setLimits").filter(({ args: [change] }) => "concurrency" in (change as Options));
  const bound = running.filter(
    (run) => takesDefinition(facts.worker(run.worker) ?? {}) && !stored.some(({ queue }) => queue === run.queue),
  );
  for (const run of bound) {
    const count = countBeside(
      run,
      bound.filter(({ queue }) => queue === run.queue),
    );
    if (count > limit) yield `${nameOf(run)} was job number ${count} under a declared limit of ${limit}`;
  }
}

export function* concurrencyLimitsHold(facts: Facts): Iterable<string> {
  const running = facts.runs.filter((run) => isSurelyRunning(facts, run));
  yield* declaredConcurrencyHolds(facts, running);
  for (const run of running) {
    const limit = Number(laneDefault(facts, run.queue, run.lane, "concurrency"));
    const count = countBeside(
      run,
      running.filter(({ queue, lane }) => queue === run.queue && lane === run.lane),
    );
    if (count > limit) yield `${nameOf(run)} was job number ${count} under a default lane limit of ${limit}`;
  }
  for (const {
    step,
    method,
    args: [value],
  } of facts.callsTo("limit setLimits")) {
    const limit = method === "limit" ? value : (value as Options)["concurrency"];
    if (step.do !== "call" || typeof limit !== "number") continue;
    const limited = running.filter(
      ({ queue, lane }) => queue === step.queue && (step.lane === undefined || lane === step.lane),
    );
    for (const run of limited) {
      const count = countBeside(run, limited);
      if (count > limit) yield `${nameOf(run)} was job number ${count} under a concurrency limit of ${limit}`;
    }
  }
}

/** A job's first run is in a lane if its worker's lane function has one for every job. */
export function* jobsMoveToTheirLanes(facts: Facts): Iterable<string> {
  if (!movesJobs(facts)) return;
  for (const run of facts.runs) {
    const isFirst = facts.runsOf(run.id)[0] === run;
    if (isFirst && run.lane === undefined && takesDefinition(facts.worker(run.worker) ?? {}))
      yield `${nameOf(run)} ran without its lane`;
  }
}

function movesJobs({ program }: Facts): boolean {
  return program.movesJobs === true && derivesLanes(program);
}

/** `drain` goes by the lane that the user gave a job, not by one that EchoMQ put it in. */
export function* drainOverlooksNoJob(facts: Facts): Iterable<string> {
  // With latency, faults or batches, a job may have been claimed during the call and requeued after it.
  const mayRequeue = facts.program.steps.some((step) => step.do === "crash" || (step.do === "work" && step.isBatch));
  if (mayRequeue || facts.program.latencyMs || facts.hasLostReplies) return;
  for (const { call: number, jobs } of facts.eventsOf("listing")) {
    const drain = facts.calls.find(({ call }) => call === number)!;
    if (facts.calls.some((other) => other !== drain && other.begin.at === drain.begin.at)) continue;
    for (const { job, id, outcome, call } of facts.adds) {
      const state = jobs.find((each) => each.id === id)?.state ?? "absent";
      const isUntouched =
        facts.runsOf(id).every((run) => run.start.at > drain.end.at) && !isMoved(facts, id, "reassign");
      const isPlain = outcome === "added" && /^add(?:Bulk)?$/.test(call.method) && call.end.order < drain.begin.order;
      // A replacement brings its own lane, so the drain must match each version that the job may have.
      const versions = [...facts.jobs.values()].filter((other) => other === job || mayReplace(other, job));
      if (isPlain && isUntouched && versions.every((version) => drains(drain, version, state, movesJobs(facts))))
        yield `drain left ${nameOf({ ...job, id })} ${state}`;
    }
  }
}

export function mayReplace(other: JobSpec, job: JobSpec): boolean {
  const { debounce, deduplication = {} } = (other.opts ?? {}) as Record<string, Options | undefined>;
  const replaces = debounce !== undefined || deduplication["replace"] === true;
  return replaces && sharedKeyOf(other) === sharedKeyOf(job);
}

function drains({ step, args }: Call, job: JobSpec, state: string, mayHaveMoved: boolean): boolean {
  const { lanes, scheduled, schedule = scheduled } = (args[0] ?? {}) as Options;
  const lane = step.do === "call" ? step.lane : undefined;
  const own = job.opts?.["lane"] ?? job.opts?.["concurrencyKey"];
  // A drain that was not told about lanes either fails, or leaves nothing in them.
  const isTarget = lane === undefined ? lanes !== false || (own === undefined && !mayHaveMoved) : own === lane;
  const mayBeDelayed = job.opts?.["delay"] !== undefined || !/singleton|stately/.test(sharedKeyOf(job) ?? "singleton");
  return isTarget && (mayBeDelayed ? schedule === true && /pending|scheduled/.test(state) : state === "pending");
}
