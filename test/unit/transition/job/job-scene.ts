/** A raw queue that takes jobs through their life cycle. It must be consistent when its test ends. */

import { expect, onTestFinished } from "vitest";
import { checkInvariants } from "../../../../src/integrations/testing/invariants.ts";
import type { Verb } from "../../../../src/protocol/verbs.generated.ts";
import type { NamedArguments } from "../named-arguments.ts";
import { A, LETTERS, PARENT, RawQueue, START, type Value } from "../raw-queue.ts";

export const LEASE_MS = 30_000;

export type Options = Partial<Record<keyof typeof LETTERS | "data", Value>>;
type Row = readonly [id: string, options?: Options];

/** Encodes rows for `ADMIT`. Neighbours of one shape share a run, as they do in a bulk add. */
function runsOf(rows: readonly Row[]): Value[] {
  const runs: { shape: string; rows: Value[][] }[] = [];
  for (const [id, options = {}] of rows) {
    const names = (Object.keys(LETTERS) as (keyof typeof LETTERS)[]).filter((name) => name in options);
    const shape = names.map((name) => LETTERS[name]).join("");
    if (runs.at(-1)?.shape !== shape) runs.push({ shape, rows: [] });
    runs.at(-1)!.rows.push([id, options.data ?? "data", ...names.map((name) => options[name]!)]);
  }
  return runs.flatMap((run) => [run.shape, run.rows.length, ...run.rows.flat()]);
}

export class JobScene extends RawQueue {
  constructor() {
    super();
    onTestFinished(async () => {
      const violations = await checkInvariants(this.engine, "q");
      await this.engine.close();
      expect(violations).toEqual([]);
    });
  }

  protected override moreKeys(verb: Verb): string[] {
    return verb === "DRAIN" ? ["schedule"] : [];
  }

  /** Returns the position and verdict of each row that was not simply added. */
  addBulk(...rows: Row[]) {
    return this.act("ADMIT", { rest: runsOf(rows) });
  }

  async add(id: string, options: Options = {}) {
    return ((await this.addBulk([id, options])) as unknown[])[1] ?? "added";
  }

  /** Sends acknowledgements, and claims up to `want` jobs. */
  async turn(want: number, ...runs: Value[]) {
    const reply = await this.act("TURN", { worker: "worker", lease_ms: LEASE_MS, want, rest: [...runs, "p", 1, 0, 0] });
    const [verdicts, dueIn, , jobs] = reply as [Value[], number, number, string[]];
    return { verdicts, dueIn, ids: jobs.filter((_, at) => at % 8 === 0) };
  }

  async claim(want = 9) {
    return (await this.turn(want)).ids;
  }

  /** Adds a job and claims it. */
  async start(id: string, options: Options = {}) {
    await this.add(id, options);
    expect(await this.claim(1)).toEqual([id]);
  }

  /** Starts a job and stores a step, with any further changes to its journal. */
  async startWorkflow(id: string, options: Options = {}, ...changes: string[]) {
    await this.start(id, options);
    await this.act("SSAVE", { id, token: 1, write: 1, rest: ["s:first", "{}", ...changes] });
  }

  async addDead(id: string, options: Options = {}) {
    await this.start(id, options);
    await this.kill(id);
  }

  /** Adds `PARENT` with the required child `A`. */
  async addFlow(lane?: string) {
    await this.act("HOLD", { n: 1, id: PARENT, payload: "data", rest: ["", "", "", "c", A, "", "fp", ""] });
    const inLane = lane === undefined ? {} : { shape: "g", rest: [lane] };
    await this.act("CHILD", { parent_id: PARENT, policy: "fp", id: A, payload: "data", ...inLane });
  }

  async complete(id: string, resultAndRetention: NamedArguments = {}) {
    return await this.act("COMPLETE", { id, token: (await this.field(id, "attempts"))!, ...resultAndRetention });
  }

  async fail(id: string, backoffMs: number, attempts = 9) {
    return await this.act("RETRY", {
      id,
      token: (await this.field(id, "attempts"))!,
      delay_ms: backoffMs,
      max_attempts: attempts,
      error: "failure",
    });
  }

  async kill(id: string, retention: NamedArguments = {}) {
    const token = (await this.field(id, "attempts"))!;
    return await this.act("RETRY", { id, token, delay_ms: 0, max_attempts: 0, error: "fatal", ...retention });
  }

  /** Retries finished jobs, and returns the outcome of each. */
  async retry(mode: string, ...ids: string[]) {
    return (await this.act<unknown[]>("FEDIT", { rest: ["retry", ids.length + 1, mode, ...ids] }))[0];
  }

  /** Returns the reports of deaths. */
  async sweep({ crashLimit = 3, deadCount = 10_000, deadMs = 0, resultMs = 0 } = {}) {
    const reply = await this.act("SWEEP", {
      max_stalled: crashLimit,
      limit: 25,
      dead_n: deadCount,
      dead_ms: deadMs,
      result_ms: resultMs,
      horizon_ms: 0,
      report: "upkeep",
      watch: "deadlines",
      describe: "deaths",
    });
    return (reply as string[][][]).at(-1)!;
  }

  /** Lets every lease expire, and sweeps. */
  async crash(options?: Parameters<JobScene["sweep"]>[0]) {
    await this.advance(LEASE_MS);
    return await this.sweep(options);
  }

  /** Completes all that can run now. Returns the jobs in order, grouped with those that ran beside them. */
  async runAll() {
    const rounds: string[][] = [];
    for (let ids = await this.claim(); ids.length > 0; ids = await this.claim()) {
      rounds.push(ids);
      for (const id of ids) await this.complete(id);
    }
    return rounds;
  }

  async setDefaults({ concurrency = 0, ordered = 0, laneCap = 0, queueCap = 0 }) {
    await this.act("GDEFAULTS", {
      concurrency,
      ordered,
      max: 0,
      duration: 1,
      way: "window",
      burst: 0,
      lane_max_waiting: laneCap,
      max_waiting: queueCap,
      fairness: "same",
    });
  }

  fields(id: string, ...names: string[]) {
    return this.command("HMGET", `job:${id}`, ...names);
  }

  states(...ids: string[]) {
    return Promise.all(ids.map((id) => this.act("STATE", { id })));
  }

  /** The jobs that hold these deduplication IDs or aliases. */
  holders(...names: string[]) {
    return Promise.all(names.map((name) => this.command("GET", `de:${name}`)));
  }

  /** A job's time in a sorted set, in ms from the start of the test. */
  async timeIn(set: string, id: string) {
    const score = await this.command("ZSCORE", set, id);
    return score === null ? null : Number(score) - START;
  }
}

/** Named alternatives, for `it.each`. */
export function ways(actions: Record<string, (q: JobScene) => Promise<unknown>>) {
  return Object.entries(actions);
}
