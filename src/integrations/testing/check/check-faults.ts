/**
 * Runs a test again with each fault at each job, step, undo and service call that it passes. Single faults come before
 * pairs, and mild ones before harsh ones, so the first failure is the shortest story.
 */

import { assertKnownOptions, invalidOption } from "../../../core/support/option-check.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { printable } from "../../../protocol/printable.ts";
import type { TestWorldOptions } from "../test-world.ts";
import { withPatchedGlobals } from "./ambient-ports.ts";
import { NO_BULLMQ } from "./bullmq-caller.ts";
import { covers, FAULT_KINDS, faultsAfter, faultsNamed, nameableFaults, planOf, storyName } from "./fault-plan.ts";
import { hintFor, permitHint } from "./hint.ts";
import { SecondFaults } from "./second-faults.ts";
import { type FaultScenario, Trial, type TrialOptions } from "./trial.ts";

/** The most runs with faults in one check. */
const RUNS_MAX = 1000;

/** The most places that an error lists. */
const PLACES_SHOWN_MAX = 20;

const RESET = "Create or reset its fakes and its database inside it, because beforeEach runs only once.";

const NO_HANDLER = `No handler ran. Start a worker with world.worker or on world.connection, add a job, and wait for it. ${NO_BULLMQ}`;

/** Options of {@link checkFaults}. */
export interface CheckFaultsOptions extends Omit<TestWorldOptions, "inline"> {
  /** Runs only this story, as a failure names it. */
  readonly only?: string | undefined;
  /** The faults that you accept: a kind such as `"cancel"`, or a kind and a place such as `"crash at order/mail"`. */
  readonly skip?: string | readonly string[] | undefined;
}

interface Check {
  readonly baseline: Trial;
  readonly run: (options: Pick<TrialOptions, "plan" | "hasEmptyHandlers">) => Promise<Trial>;
}

/**
 * Runs a scenario without faults, and then with each fault at each job, step, undo and service call.
 *
 * @throws EchoMQError `fault_found` with the shortest story that fails, and the assertion's error as its `cause`;
 *   `uncheckable` if it fails without a fault, or if a pass would mean nothing; `invalid_option`, `unknown_option`.
 * @example
 * await checkFaults(async (world, { service }) => {
 *   const payments = service("payments", new FakePayments());
 *   world.worker(shop, createHandlers({ payments }));
 *   await world.queue(shop).addAndWait("order", { euros: 30 });
 *   assert.equal(payments.charges.size, 1);
 * });
 */
export async function checkFaults(scenario: FaultScenario, options: CheckFaultsOptions = {}): Promise<void> {
  if (typeof scenario !== "function") throw invalidOption("The scenario", "a function", scenario);
  assertKnownOptions(options, { owner: "checkFaults", known: ["only", "skip", "now", "seed", "patience", "codec"] });
  const { only, skip = [], ...world } = options;
  const skipped = [skip].flat();
  for (const entry of skipped) assertFaultName("skip", entry);
  if (only !== undefined) assertFaultName("only", only);
  await withPatchedGlobals(async () => {
    const baseline = await new Trial({ world, plan: [] }).run(scenario);
    if (baseline.failure !== undefined) throw cleanFailure(baseline);
    const check: Check = { baseline, run: (own) => new Trial({ ...own, world, baseline }).run(scenario) };
    await assertCheckable(check);
    const named = (entry: string) => baseline.functions.withHookPlaces(entry);
    await (only === undefined ? tryAll(check, skipped.map(named)) : tryOnly(check, named(only)));
  });
}

function assertFaultName(option: string, name: unknown): void {
  if (typeof name === "string" && FAULT_KINDS.some((kind) => covers(kind, [name]))) return;
  throw invalidOption(
    option,
    `a fault such as "crash at order/charge" (the kinds are ${FAULT_KINDS.join(", ")})`,
    name,
  );
}

async function assertCheckable({ baseline, run }: Check): Promise<void> {
  const pathOf = ({ injector }: Trial) =>
    injector.points
      .map(({ id }) => id)
      .sort()
      .join();
  if (baseline.injector.points.length === 0) throw uncheckable(NO_HANDLER);
  const again = await run({ plan: [] });
  if (again.failure !== undefined || pathOf(again) !== pathOf(baseline)) throw differentRuns(baseline, again);
  if ((await run({ plan: [], hasEmptyHandlers: true })).failure === undefined) {
    throw uncheckable(
      "The scenario also passes if the handlers do nothing. Assert their effects. If an undo reverses them all, " +
        `assert that the job fails, with addAndWait. ${RESET}`,
    );
  }
}

async function tryOnly(check: Check, only: string): Promise<void> {
  let trials = [check.baseline];
  for (const [index, name] of planOf(only).entries()) {
    const plans = trials.flatMap(({ parts, injector }) =>
      faultsNamed(name, index, injector.points).map((fault) => [...parts.plan, fault.name]),
    );
    if (plans.length === 0) throw noMatch("only", only, trials[0] ?? check.baseline);
    assertRunCount(plans.length);
    trials = [];
    for (const plan of plans) trials.push(await tryPlan(check, plan));
  }
  assertUndosJudged(trials.map(undoVerdict));
}

async function tryAll(check: Check, skip: readonly string[]): Promise<void> {
  const { baseline } = check;
  const unmatched = new Set(skip);
  const isSkipped = (plan: readonly string[]): boolean => {
    const entries = skip.filter((entry) => covers(entry, plan));
    for (const entry of entries) unmatched.delete(entry);
    return entries.length > 0;
  };
  const acceptPlacesOf = ({ parts, injector }: Trial) => {
    if (unmatched.size > 0) for (const { name } of nameableFaults(injector.points)) isSkipped([...parts.plan, name]);
  };
  const firsts = faultsAfter(0, baseline.injector.points).filter(({ name }) => !isSkipped([name]));
  const seconds = new SecondFaults(baseline, isSkipped);
  const verdicts: UndoVerdict[] = [];
  assertRunCount(firsts.length);
  acceptPlacesOf(baseline);
  for (const first of firsts) {
    const trial = await tryPlan(check, [first.name]);
    if (!trial.injector.points.some(({ id }) => id === first.point.id)) throw differentRuns(baseline, trial);
    seconds.collect(first, trial);
    acceptPlacesOf(trial);
    verdicts.push(undoVerdict(trial));
  }
  for (const entry of unmatched) throw noMatch("skip", entry, baseline);
  assertRunCount(firsts.length + seconds.plans.size);
  for (const plan of seconds.plans.values()) verdicts.push(undoVerdict(await tryPlan(check, plan)));
  assertUndosJudged(verdicts);
  if (baseline.services.wrappers.size > 0 && baseline.services.resultKinds.size === 0) {
    throw uncheckable("No handler called a service. Give the handlers what service returns, and not the fake itself.");
  }
}

/** Returns the trial if it passes. */
async function tryPlan({ baseline, run }: Check, plan: readonly string[]): Promise<Trial> {
  const trial = await run({ plan });
  if (trial.failure === undefined) return trial;
  const cause = trial.failure.error;
  if (isEchoMQError(cause, "uncheckable")) throw cause;
  const fault = trial.injector.struck.at(-1);
  if (fault === undefined) throw differentRuns(baseline, trial);
  const only = storyName(plan);
  const paragraphs = [
    `The scenario fails after: ${printable(only)}`,
    failureText(trial, permitHint(trial) ?? hintFor(fault, trial, baseline)),
    `To run only this story, pass { only: ${printable(JSON.stringify(only))} }.`,
  ];
  throw new EchoMQError("fault_found", paragraphs.join("\n\n"), { cause, details: { only } });
}

/** An error of the set-up needs no story. A later one does, because an assertion does not show a handler's error. */
function cleanFailure(trial: Trial): unknown {
  const error = trial.failure?.error;
  if (isEchoMQError(error, "uncheckable")) return error;
  if (trial.injector.points.length > 0)
    return uncheckable(`The scenario fails without any fault.\n\n${failureText(trial)}`, error);
  // Jest's assertions throw plain errors with a `matcherResult`.
  const { name, matcherResult } = Object(error) as { name?: unknown; matcherResult?: unknown };
  const isAssertion = name === "AssertionError" || matcherResult !== undefined;
  return isAssertion ? uncheckable(`${NO_HANDLER}\n\n${messageOf(error)}`, error) : error;
}

/** The story, the error, and the hint if there is one. */
function failureText(trial: Trial, hint = permitHint(trial)): string {
  const text = `${trial.parts.story.toString()}\n\n${messageOf(trial.failure?.error)}`;
  return hint === undefined ? text : `${text}\n\nHint: ${printable(hint)}`;
}

function messageOf(error: unknown): string {
  return String((error as Error | undefined)?.message ?? error).trim();
}

type UndoVerdict = "none" | "judged" | "unjudged";

function undoVerdict({ injector, functions, hasRunAtEnd }: Trial): UndoVerdict {
  if (!injector.has("cancel") || !(functions.hasUndone || functions.hasRunHook)) return "none";
  return hasRunAtEnd ? "judged" : "unjudged";
}

function assertUndosJudged(verdicts: readonly UndoVerdict[]): void {
  if (!verdicts.includes("unjudged") || verdicts.includes("judged")) return;
  throw uncheckable(
    "Cancellations ran undos or failure hooks, and nothing judged them. Say with atEnd what must hold after a " +
      'cancellation, in a scenario that leaves no other job waiting, or pass { skip: ["cancel"] }.',
  );
}

function assertRunCount(count: number): void {
  if (count === 0) throw uncheckable("skip leaves no fault to try.");
  if (count <= RUNS_MAX) return;
  throw uncheckable(
    `The scenario needs ${count} runs, and the limit is ${RUNS_MAX}. Check one job at a time, with about three items.`,
  );
}

function noMatch(option: string, value: string, { injector }: Trial): EchoMQError {
  const places = [...new Set(injector.points.map(({ place }) => place))].slice(0, PLACES_SHOWN_MAX).join(", ");
  const message = `${option}: ${JSON.stringify(value)} matches no fault of this scenario. Its places include: ${places}`;
  return new EchoMQError("invalid_option", printable(message), { details: { option, value } });
}

function differentRuns(baseline: Trial, trial: Trial): EchoMQError {
  const { failure, parts } = trial;
  const paragraphs = [
    "Two runs of the scenario differ without any fault. The cause can be a race in your code, such as a job that is " +
      `added before its transaction commits, or a step whose name changes. It can also be the scenario: ${RESET}`,
    `The first run passed:\n\n${baseline.parts.story.toString()}`,
    failure === undefined
      ? `A later run took another path:\n\n${parts.story.toString()}`
      : `A later run failed:\n\n${failureText(trial)}`,
  ];
  return uncheckable(paragraphs.join("\n\n"), failure?.error);
}

function uncheckable(message: string, cause?: unknown): EchoMQError {
  return new EchoMQError("uncheckable", message, { cause });
}
