/**
 * The reference interpreter. It works out how a job must end if its code ran once, in a process that never stops.
 *
 * Timing decides some things, such as the winner of a race or the step that a cancellation reaches. It takes those
 * from the history, and the rules check that each step's outcome was possible.
 */

import { isDeepStrictEqual } from "node:util";
import { errorIn, type Facts, type Got, isValue, type Job, type Step, winnerIn } from "./facts.ts";
import type { Code, Node, NodeOf, Version } from "./program.ts";

export interface Failure {
  readonly is: "error";
  readonly code: string;
  /** The step that failed first, also if the code then threw an error of its own. */
  readonly source?: Step | undefined;
  /** Whether `catch` or `finally` blocks ran functions or children on its way out. */
  readonly isRolledBack?: boolean;
}

/** `since` is when the latest outcome that led here first appeared. */
export type Ending = { readonly since: number } & (
  | { readonly is: "value"; readonly value: unknown }
  | Failure
  | { readonly is: "unfinished"; readonly name: string }
);

export interface Prediction {
  readonly ending: Ending;
  /** The functions and calls whose results the ending rests on. */
  readonly path: readonly Step[];
  /** What no correct execution can have done, by rule. */
  readonly objections: readonly (readonly [rule: string, text: string])[];
}

interface Position {
  readonly since: number;
}

export function predict(facts: Facts, job: Job, version: Version = job.runs.at(-1)?.version ?? 1): Prediction {
  const interpreter = new Interpreter(facts, job, version);
  const ending = interpreter.sequence(job.code, { since: -1 });
  return { ending, path: interpreter.path, objections: interpreter.objections };
}

class Interpreter {
  readonly path: Step[] = [];
  readonly objections: [string, string][] = [];
  readonly #facts: Facts;
  readonly #job: Job;
  /** What the handler got before a caught failure was reopened does not count. */
  readonly #reopenedAt: number;
  readonly #generation: number;
  readonly #version: Version;
  /** When the code left the path of an earlier run. Older results may lie ahead. */
  #divertedAt = 0;

  constructor(facts: Facts, job: Job, version: Version) {
    this.#facts = facts;
    this.#job = job;
    this.#reopenedAt = Math.max(0, ...facts.reopenings(job));
    this.#generation = job.generation;
    this.#version = version;
  }

  sequence(code: Code, position: Position): Ending {
    const values: unknown[] = [];
    let { since } = position;
    for (const node of this.#facts.nodesIn(code, this.#job, this.#version)) {
      const ending = this.#node(node, { ...position, since });
      if (ending.is !== "value") return ending;
      values.push(ending.value);
      ({ since } = ending);
    }
    return { is: "value", value: values, since };
  }

  #node(node: Node, position: Position): Ending {
    const { since } = position;
    switch (node.kind) {
      case "note":
        return { is: "value", value: null, since };
      case "throw":
        return { is: "error", code: "own", since };
      case "restart":
        return this.#generation > 0 ? { is: "value", value: null, since } : this.#step(node, position);
      case "rollback":
        this.#noteRepeatedUndos(this.#job.steps);
        return this.#step(node, position);
      case "try":
        return this.#try(node, position);
      case "shield":
        return errorIn(this.#got(node)) === "cancelled"
          ? this.#step(node, position)
          : this.sequence(node.body, position);
      case "Promise.all":
        return this.#all(node, position);
      case "Promise.race":
      case "step.race":
        return this.#race(node, position);
      default:
        return this.#step(node, position);
    }
  }

  /** A step that a retry reopens in `Promise.race` delays its branch. */
  get #mayHaveOtherWinner(): boolean {
    return this.#job.steps.some(({ place, gots }) => {
      const wasReopened = errorIn(gots.findLast(({ n }) => n < this.#facts.round.n)) === "step_failed";
      return place.isInPromiseRace && wasReopened;
    });
  }

  #find(node: Node): Step | undefined {
    return this.#job.find(node.name, this.#generation);
  }

  #got(node: Node): Got | undefined {
    const got = this.#facts.recent(this.#find(node)?.gots ?? []).at(-1);
    return got !== undefined && got.run.n > this.#reopenedAt ? got : undefined;
  }

  #step(node: Node, position: Position): Ending {
    const [step, got] = [this.#find(node), this.#got(node)];
    if (step === undefined || got === undefined) return { is: "unfinished", name: node.name, since: position.since };
    const since = Math.max(position.since, step.gots.findLast(({ isNew }) => isNew)!.n);
    if ("error" in got.outcome) return { is: "error", code: got.outcome.error, source: step, since };
    // Another version may have had the steps in another order.
    const last = step.executions
      .slice(-1)
      .find(({ run }) => run.version === this.#version || !this.#facts.hasUnguardedEdits(this.#job));
    // A retry keeps an effect that its undo has failed to take back, because running the step again would double it.
    const undos = step.undos.filter(({ n, undoes }) => n < this.#facts.round.n && undoes!.key === last?.key);
    const isKept = undos.length > 0 && !undos.some(({ finish }) => isValue(finish));
    const isOld = last !== undefined && last.n < position.since && last.n > this.#divertedAt;
    if (isOld && !isKept && !this.#mayHaveOtherWinner) {
      this.objections.push([
        "laterStepsRunAgain",
        `${node.name} returned a result that is older than the steps before it`,
      ]);
    }
    if (node.kind === "run" || node.kind === "call") this.path.push(step);
    return { is: "value", value: got.outcome.value, since };
  }

  #try(node: NodeOf<"try">, position: Position): Ending {
    let ending = this.sequence(node.body, position);
    if (ending.is === "error" && node.catch !== undefined) {
      const [caught, failure] = this.#cleanUp(node.catch, ending);
      if (caught.is !== "value" || node.ends === "swallow") ending = caught;
      else ending = { ...failure, code: node.ends === "own error" ? "own" : failure.code, since: caught.since };
    }
    if (ending.is === "unfinished" || node.finally === undefined) return ending;
    if (ending.is === "value") {
      const last = this.sequence(node.finally, { ...position, since: ending.since });
      return last.is === "value" ? { ...ending, since: last.since } : last;
    }
    const [last, failure] = this.#cleanUp(node.finally, ending);
    return last.is === "value" ? { ...failure, since: last.since } : last;
  }

  #cleanUp(code: Code, failure: Ending & Failure): [Ending, Failure] {
    const stepCount = this.path.length;
    const ending = this.sequence(code, { since: failure.since });
    // After a step's failure, the job waits only for the functions that have begun.
    const hasBegun = (name: string) =>
      this.#facts
        .recent(this.#job.find(name, this.#generation)?.executions ?? [])
        .some(({ run }) => !this.#facts.isLost(run));
    const isFatal = failure.code === "step_failed" && this.#job.sighting.deathReason === "failed";
    const isDue = (name: string) => failure.code === "cancelled" || (isFatal && hasBegun(name));
    if (ending.is === "unfinished" && isDue(ending.name)) {
      this.objections.push(["cleanUpFinishes", `the clean-up after ${failure.code} stopped at ${ending.name}`]);
    }
    return [ending, { ...failure, isRolledBack: failure.isRolledBack === true || this.path.length > stepCount }];
  }

  #all(node: Node & { readonly branches: readonly Code[] }, position: Position): Ending {
    const endings = node.branches.map((branch) => this.sequence(branch, position));
    const failed = this.#firstFailure(node, endings);
    // While a retry repeats the branch that failed first, the old failure of another takes its place.
    const old = this.#find(node)?.gots.find((got) => !isValue(got) && got.n < this.#facts.round.n);
    const isOld = failed !== undefined && failed.since < this.#facts.round.n && old !== undefined;
    if (failed !== undefined) return isOld ? { ...failed, since: Math.min(failed.since, old.n) } : failed;
    const values = endings.map((ending) => (ending.is === "value" ? ending.value : undefined));
    const since = Math.max(...endings.map((ending) => ending.since));
    return endings.find((ending) => ending.is === "unfinished") ?? { is: "value", value: values, since };
  }

  #race(node: Node & { readonly branches: readonly Code[] }, position: Position): Ending {
    const got = this.#got(node);
    this.#noteRepeatedUndos(this.#job.steps.filter(({ place }) => place.races.some(({ name }) => name === node.name)));
    if (isValue(got)) {
      const winner = winnerIn(got)!;
      const ending = this.sequence(node.branches[Number(winner.slice(1))]!, position);
      if (ending.is === "value") return { ...ending, value: { winner, value: ending.value } };
      this.objections.push(["winnersHaveFinished", `${winner} won ${node.name} without returning`]);
      return ending;
    }
    // Nothing waits for the other branches, so they are not judged.
    const other = new Interpreter(this.#facts, this.#job, this.#version);
    const failed = this.#firstFailure(
      node,
      node.branches.map((branch) => other.sequence(branch, position)),
    );
    return failed?.is === "error" && failed.code === errorIn(got) ? failed : this.#step(node, position);
  }

  /** A retry that repeats the failed undo of a race or a rollback keeps the results of the steps that followed. */
  #noteRepeatedUndos(steps: readonly Step[]): void {
    const { undos } = steps.find((step) => step.undos.some(({ finish }) => !isValue(finish))) ?? {};
    if (undos !== undefined && undos[0]!.n < this.#facts.round.n)
      this.#divertedAt = Math.max(this.#divertedAt, undos.at(-1)!.n);
  }

  /** The earliest failure of the kind that the handler saw. */
  #firstFailure(node: Node, endings: readonly Ending[]): Ending | undefined {
    const failures = endings
      .filter((ending) => ending.is === "error")
      .toSorted((one, other) => one.since - other.since);
    const seen = this.#got(node);
    const alike = failures.filter(({ code }) => code === errorIn(seen));
    const isSame = ({ source }: Failure) => isDeepStrictEqual(source?.gots.at(-1)?.outcome, seen?.outcome);
    return alike.find(isSame) ?? alike[0] ?? failures[0];
  }
}
