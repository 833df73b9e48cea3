/**
 * Runs scenarios against a server and prints one verdict per line. Each uses its own queue, which is always purged. The
 * run also fails if a specified command or error was never exercised.
 */

import { inspectQueue } from "#src/features/doctor/doctor";
import type { FindingCode } from "#src/features/doctor/finding";
import { bytesOf } from "#src/protocol/bytes";
import { causeText } from "#src/protocol/cause-text";
import { QUEUES_KEY } from "#src/protocol/key-names";
import { VERBS, type Verb } from "#src/protocol/verbs.generated";
import { CheckedEngine, type Exercised, nothingExercised } from "./checked-engine.ts";
import { fail } from "./expectation.ts";
import { purge } from "./key-scan.ts";
import type { ConformancePort } from "./port.ts";
import { REFUSALS } from "./replies.generated.ts";
import type { Scenario } from "./scenario.ts";
import { SCENARIOS } from "./scenarios.ts";
import { Trial } from "./trial.ts";

/** The result of one scenario. */
export type Verdict =
  | { readonly kind: "ok" }
  | { readonly kind: "fail"; readonly why: string }
  | { readonly kind: "skip"; readonly lacks: string };

export interface ConformanceOptions {
  /** Receives one line per scenario, then the summary. */
  readonly print: (line: string) => void;
  /** The name prefix of the scenario queues. Default: `conf` plus a new ID. */
  readonly queue?: string;
  /** The scenarios to run; default all. Selecting scenarios disables the coverage check. */
  readonly only?: readonly string[];
}

/** The result of a run. */
export interface ConformanceReport {
  readonly passed: number;
  /** The number of scenarios run, excluding skipped ones. */
  readonly run: number;
  readonly skipped: number;
  /** The names of failed scenarios. `exercise` is the coverage check. */
  readonly failed: readonly string[];
}

/** Runs all scenarios sequentially. Engine failures are reported, never thrown. */
export async function runConformance(port: ConformancePort, options: ConformanceOptions): Promise<ConformanceReport> {
  const queue = options.queue ?? `conf${port.generateId("JOB")}`;
  const exercised = nothingExercised();
  const scenarios = SCENARIOS.filter(({ name }) => options.only?.includes(name) ?? true);
  const failed: string[] = [];
  let skipped = 0;
  for (const scenario of scenarios) {
    const verdict = await runScenario(port, scenario, { queue, exercised });
    options.print(`CONF ${scenario.name} ${verdictText(verdict)} -- ${scenario.contract}`);
    if (verdict.kind === "fail") failed.push(scenario.name);
    if (verdict.kind === "skip") skipped += 1;
  }
  const run = scenarios.length - skipped;
  const passed = run - failed.length;
  const missed = options.only === undefined && skipped === 0 ? neverExercised(exercised) : [];
  if (missed.length > 0) {
    options.print(`CONF exercise FAIL never exercised: ${missed.join("; ")}`);
    failed.push("exercise");
  }
  options.print(`CONFORMANCE ${passed}/${run}`);
  return { passed, run, skipped, failed };
}

/** Runs one scenario in its own queue, then purges the queue. */
export async function runScenario(
  port: ConformancePort,
  scenario: Scenario,
  options: { readonly queue: string; readonly exercised: Exercised },
): Promise<Verdict> {
  for (const command of scenario.needs ?? []) {
    const lacks = await port.lacks(command);
    if (lacks !== undefined) return { kind: "skip", lacks };
  }
  const queue = `${options.queue}.${scenario.name}`;
  const engine = new CheckedEngine(port.engine, options.exercised);
  const trial = new Trial(port, engine, queue);
  const fault = await faultOf(async () => {
    await purge(port.engine, trial.base);
    await scenario.run(trial);
  });
  const findings = fault === undefined ? await faultOf(() => judgeQueues(port, scenario, trial)) : undefined;
  const end = await faultOf(async () => {
    await trial.end();
    for (const base of [trial.base, ...trial.otherBases]) await purge(port.engine, base);
    // Adding jobs like a client also registers the queue in the queue list.
    await port.engine.command(["SREM", QUEUES_KEY, ...[trial.queue, ...trial.otherQueues].map(bytesOf)]);
  });
  const why = engine.fault ?? fault ?? findings ?? end;
  return why === undefined ? { kind: "ok" } : { kind: "fail", why };
}

/** Asserts that the doctor reports exactly the scenario's expected findings. */
async function judgeQueues(port: ConformancePort, scenario: Scenario, trial: Trial): Promise<void> {
  const expected = new Set<FindingCode>(scenario.expectFindings);
  const found = new Map<FindingCode, string>();
  for (const queue of [trial.queue, ...trial.otherQueues]) {
    const { findings } = await inspectQueue(port.engine, queue, {
      overdueMs: Number.MAX_SAFE_INTEGER,
      children: false,
      // To the server, a scheduler's rule is any text.
      rules: false,
    });
    for (const { code, key, member, detail } of findings) found.set(code, `${code} ${key} ${member} ${detail}`);
  }
  const surplus = [...found].filter(([code]) => !expected.has(code)).map(([, text]) => text);
  const missing = [...expected].filter((code) => !found.has(code));
  if (surplus.length > 0) fail(`unexpected doctor findings: ${surplus.join("; ")}`);
  if (missing.length > 0) fail(`expected doctor findings are missing: ${missing.join(", ")}`);
}

/** Returns the commands and errors that the run never exercised. */
export function neverExercised({ commands, rejections }: Exercised): string[] {
  return (Object.keys(VERBS) as Verb[]).flatMap((command) => {
    const missed = REFUSALS[command]
      .filter((text) => !rejections.has(`${command} ${text}`))
      .map((text) => `${command} ${text}`);
    return commands.has(command) ? missed : [command, ...missed];
  });
}

function verdictText(verdict: Verdict): string {
  switch (verdict.kind) {
    case "ok":
      return "ok";
    case "fail":
      return `FAIL ${verdict.why.replaceAll("\n", " ")}`;
    case "skip":
      return `SKIP ${verdict.lacks}`;
  }
}

async function faultOf(run: () => Promise<void>): Promise<string | undefined> {
  try {
    await run();
    return undefined;
  } catch (error) {
    return causeText(error);
  }
}
