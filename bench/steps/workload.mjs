/** The workflow that every system runs: sequential steps that do nothing and return a small object. */

import { signal } from "../meter.mjs";

/**
 * Returns steps per second over batches of `workflows` at once, repeated until `durationMs` have passed.
 *
 * `runAll(count, body)` runs `body(runStep)` in each of `count` workflows, and resolves when they have completed. A
 * batch is timed from when all have started until the last step is stored, so no system's polling counts against it.
 */
export async function stepsPerSecond(runAll, { workflows, steps, durationMs }) {
  let [total, timedMs] = [0, 0];
  const until = performance.now() + durationMs;
  do {
    const allStarted = signal();
    let [started, finishedAt] = [0, 0];
    await runAll(workflows, async (runStep) => {
      if (++started === workflows) allStarted.tell(performance.now());
      await allStarted.heard;
      await runSteps(runStep, steps);
      total += steps;
      finishedAt = performance.now();
    });
    if (started !== workflows) throw new Error(`${workflows} workflows started ${started} times`);
    timedMs += finishedAt - (await allStarted.heard);
  } while (performance.now() < until);
  return (total * 1000) / timedMs;
}

export async function runSteps(runStep, count) {
  for (let number = 0; number < count; number++) {
    const result = await runStep(`step-${number}`, async () => ({ number, status: "ok" }));
    if (result.number !== number) throw new Error(`Step ${number} returned ${JSON.stringify(result)}`);
  }
}
