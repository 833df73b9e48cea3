/** Runs the latest release's conformance scenarios on the current transitions. */

import type * as Checked from "../../../conformance/checked-engine.ts";
import type * as Port from "../../../conformance/engine-port.ts";
import type * as Runner from "../../../conformance/runner.ts";
import type { Scenario } from "../../../conformance/scenario.ts";
import { createTestPorts } from "../../../src/integrations/testing/test-ports.ts";
import { VERBS, type VerbShape } from "../../../src/protocol/verbs.generated.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { namesOnlyNewFields } from "./doctor.ts";
import { LATEST_RELEASE, releasedBuild } from "./release.ts";
import { closing } from "./resources.ts";

/** `refuse_shape` sends one argument too many or too few. Omits a call that a newly optional argument allows. */
function allowingNewArguments(scenario: Scenario, oldCommands: typeof VERBS): Scenario {
  if (scenario.name !== "refuse_shape") return scenario;
  const most = ({ args, optional, rest }: VerbShape) => (rest === undefined ? args.length + optional.length : Infinity);
  const takes = (shape: VerbShape, count: number) => count >= shape.args.length && count <= most(shape);
  const run: Scenario["run"] = (trial) => {
    const rejection = trial.rejection.bind(trial);
    trial.rejection = async (command, keys, args) =>
      !takes(oldCommands[command], args.length) && takes(VERBS[command] ?? oldCommands[command], args.length)
        ? `ERR wrong number of arguments for 'EMQ.${command}' command`
        : await rejection(command, keys, args);
    return scenario.run(trial);
  };
  return { ...scenario, run };
}

/**
 * `refuse_values` sends one more than each maximum. Sends one more than the current maximum instead, a word in
 * place of an empty pause, which now lifts one, and a brace in place of an empty lane, which now means the whole queue.
 */
function withCurrentBounds(scenario: Scenario, oldCommands: typeof VERBS): Scenario {
  if (scenario.name !== "refuse_values") return scenario;
  const run: Scenario["run"] = (trial) => {
    const rejection = trial.rejection.bind(trial);
    trial.rejection = (command, keys, args) => {
      if (command === "PADJUST" && args[0] === "") return rejection(command, keys, args.with(0, "never"));
      if (command === "LANEJOBS" && args[0] === "") return rejection(command, keys, args.with(0, "{"));
      const beyond = (commands: typeof VERBS, at: number) => String(Number(commands[command].args[at]?.max) + 1);
      return rejection(
        command,
        keys,
        args.map((arg, at) => (arg === beyond(oldCommands, at) ? beyond({ ...oldCommands, ...VERBS }, at) : arg)),
      );
    };
    return scenario.run(trial);
  };
  return { ...scenario, run };
}

/** A limiter's commands take one key fewer now, so wrong keys can get the other of the two errors for them. */
function withReleasedKeyErrors(scenario: Scenario, oldCommands: typeof VERBS): Scenario {
  if (scenario.name !== "refuse_shape" && scenario.name !== "refuse_layout") return scenario;
  const run: Scenario["run"] = (trial) => {
    const rejection = trial.rejection.bind(trial);
    trial.rejection = async (command, keys, args) => {
      const error = await rejection(command, keys, args);
      const declared = oldCommands[command].keys;
      if (declared[2]?.type !== "permits:deferred" || !/takes \d keys|keys do not match/.test(error)) return error;
      const problem =
        keys.length === declared.length ? "keys do not match the wire-4 layout" : `takes ${declared.length} keys`;
      return `ERR EMQ.${command} ${problem}`;
    };
    return scenario.run(trial);
  };
  return { ...scenario, run };
}

/** The scenarios that expect a rule which has changed, by that rule. The current suite has their successors. */
const OUTDATED = Object.values({
  "a window is fixed or estimated, and a new algorithm resets its usage": [
    "default_rate",
    "limits_cost_time",
    "numbers_round_arguments",
    "ptake_cost",
    "ptake_large_quota",
    "turn_move_refund",
  ],
  "a job that has started keeps its ID when it is replaced": ["dedup_replace", "dedup_replace_lapsed"],
  "an ordered lane goes on after a death": ["ordered_release"],
  "a full backlog skips an idle scheduler's occurrence": ["backlog_scheduler"],
  "a kept job has no mark, and a count deletes it": ["keep_completed", "ttl_terms"],
}).flat();

/** Returns the failures, the names of the scenarios that passed, and the commands and errors that none exercised. */
export async function runReleasedScenarios() {
  const old = await releasedBuild(LATEST_RELEASE);
  const { EnginePort } = old.load("./dist/conformance/engine-port.js") as typeof Port;
  const { neverExercised, runScenario } = old.load("./dist/conformance/runner.js") as typeof Runner;
  const { nothingExercised } = old.load("./dist/conformance/checked-engine.js") as typeof Checked;
  const { SCENARIOS } = old.load("./dist/conformance/scenarios.js") as { SCENARIOS: Scenario[] };
  const { VERBS: oldCommands } = old.load("echomq/protocol") as { VERBS: typeof VERBS };
  const ports = createTestPorts();
  const engine = closing(new EmbeddedEngine({ ports }));
  const port = new EnginePort({ engine, advance: (ms) => ports.clock.advance(ms) });
  const options = { queue: "conformance", exercised: nothingExercised() };
  const verdicts: (Runner.Verdict & { name: string })[] = [];
  for (const scenario of SCENARIOS.filter(({ name }) => !OUTDATED.includes(name))) {
    const adapters = [withCurrentBounds, allowingNewArguments, withReleasedKeyErrors];
    const adapted = adapters.reduce((result, adapt) => adapt(result, oldCommands), scenario);
    const verdict = await runScenario(port, adapted, options);
    // The doctor runs once a scenario has passed, and its findings are separated by semicolons.
    const isAboutNewFields = verdict.kind === "fail" && verdict.why.split("; ").every(namesOnlyNewFields);
    verdicts.push({ name: scenario.name, ...(isAboutNewFields ? { kind: "ok" } : verdict) });
  }
  return {
    failures: verdicts.filter(({ kind }) => kind === "fail"),
    passed: verdicts.filter(({ kind }) => kind === "ok").map(({ name }) => name),
    unexercised: neverExercised(options.exercised),
  };
}
