/**
 * Builds and checks the native module for the long suite.
 *
 * Without cargo or libclang the steps are skipped with a reason. `ECHOMQ_NATIVE=require`, which CI sets, makes them
 * fail instead.
 */

/** The exit code for a missing tool; see `tools/rust/cargo.mjs`. */
const LACKING = 3;

/** The time limit for one step, in ms. It allows for a first build on a busy machine. */
const STEP_MS = 900_000;

const BUILD = ["native", "the native module builds", "tools/rust/build.mjs"];

const CHECKS = [
  ["native-form", "the Rust code is formatted", "tools/rust/check.mjs", "form"],
  ["native-lint", "clippy finds nothing", "tools/rust/check.mjs", "lint"],
  ["native-units", "the unit tests of the native module pass", "tools/rust/check.mjs", "units"],
];

/**
 * Runs the steps that `isWanted` accepts, in order. Tests can start once `built` resolves, while the checks, which use
 * one core, go on until `results` resolves.
 */
export function runNativeSteps({ isWanted, runStep }) {
  const runAll = async (steps) => {
    const results = [];
    for (const step of steps) if (isWanted(step[0])) results.push(await runStep(step, { limitMs: STEP_MS, lacking }));
    return results;
  };
  const built = runAll([BUILD]);
  return { built, results: built.then(async (first) => [...first, ...(await runAll(CHECKS))]) };
}

/** Returns the result for a step whose exit code means that a tool is missing, otherwise `undefined`. */
function lacking({ code, output, name, claim }) {
  if (code !== LACKING) return undefined;
  const why = output.trim().split("\n").at(-1) ?? "";
  const line = `${name}: ${claim} (${why})`;
  const isDemanded = process.env.ECHOMQ_NATIVE === "require";
  return isDemanded
    ? { passed: 0, failed: 1, skipped: 0, failures: [line], skips: [] }
    : { passed: 0, failed: 0, skipped: 1, failures: [], skips: [line] };
}
