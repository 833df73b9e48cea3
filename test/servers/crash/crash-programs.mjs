/**
 * Three programs whose effects show where a crash has struck. The arguments are a program's name and a mode, and the
 * output is JSON with the effects of each crash.
 *
 * - `simulated` gets them from `checkFaults`.
 * - `real URL FOLDER` gets them from processes in the mode `victim`, each of which kills itself at one point.
 */

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { defineQueue, Queue, Worker } from "echomq";

const WORKFLOW = { workflows: { main: { ifExhausted: "block" } } };

/** `task` wraps each function, because its end is a point too. */
const PROGRAMS = {
  job: {
    config: { jobs: { main: {} } },
    async main({ effect }, { attempt, crashes }) {
      try {
        await effect(`lock, attempt ${attempt} after ${crashes} crashes`);
        await effect("send");
      } catch {
        await effect("alert");
      } finally {
        await effect("unlock");
      }
    },
  },
  workflow: {
    config: WORKFLOW,
    async main({ effect, task }, _job, { step }) {
      await step.run(
        "charge",
        task(({ key, attempt }) => effect(`${key}, attempt ${attempt}`)),
      );
      await effect("between steps");
      await step.run(
        "ship",
        task(({ key }) => effect(key).then(() => effect("label"))),
      );
    },
  },
  rollback: {
    config: WORKFLOW,
    async main({ effect, task }, _job, { step }) {
      const work = task(({ key }) => effect(key));
      await step.run("reserve", work, { undo: work });
      await step.run("charge", work, { undo: work });
      await step.rollback("declined");
    },
  },
};

const [file, name, mode, connection, folder, killAt] = process.argv.slice(1);
const { config, main } = PROGRAMS[name];
const withoutJobId = (text) => text.replace(/^\w{14}:/, "");

function handlersOf(definition, effect, onPoint) {
  const task =
    (action) =>
    (...args) =>
      action(...args).then(onPoint);
  return definition.handlers({ main: task((job, context) => main({ effect, task }, job, context)) });
}

async function simulated() {
  const { checkFaults } = await import("echomq/testing");
  const definition = defineQueue(name, config);
  const runs = [];
  const scenario = async (world, { service }) => {
    const effects = [];
    runs.push(effects);
    const effect = service("effect", async (text) => void effects.push(withoutJobId(text)));
    world.worker(definition, handlersOf(definition, effect));
    await world.queue(definition).addAndWait("main", {});
    assert.ok(effects.length > 0);
  };
  const ofSteps = config === WORKFLOW ? ["replay", "cancel"] : [];
  await checkFaults(scenario, { skip: ["error", "lost-reply", "slow", "outage", ...ofSteps] });
  // Two runs have no fault, and one has empty handlers.
  return runs.slice(3);
}

function startWorker(point, onPoint) {
  const definition = defineQueue(`${name}-${point}`, config);
  const effect = async (text) => {
    appendFileSync(join(folder, `${point}`), `${withoutJobId(text)}\n`);
    onPoint();
  };
  const options = { connection, ...(mode === "victim" && { lease: "3s" }) };
  return new Worker(definition, handlersOf(definition, effect, onPoint), options);
}

/** Point 0 is the run without a crash. */
async function realRun(point, onPoint) {
  const queue = new Queue(defineQueue(`${name}-${point}`, config), { connection });
  const job = await queue.add("main", {}, { keepResult: "5m" });
  if (point > 0) {
    const victim = spawn(process.execPath, [file, name, "victim", connection, folder, point], { timeout: 120_000 });
    assert.deepEqual(await once(victim, "exit"), [null, "SIGKILL"]);
  }
  const worker = startWorker(point, onPoint);
  await job.result({ timeout: "2m" });
  await Promise.all([worker.close(), queue.close()]);
  return readFileSync(join(folder, `${point}`), "utf8")
    .trimEnd()
    .split("\n");
}

async function real() {
  let length = 0;
  await realRun(0, () => void length++);
  return await Promise.all(Array.from({ length }, (_, index) => realRun(index + 1, () => {})));
}

if (mode === "victim") {
  let left = Number(killAt);
  startWorker(killAt, () => {
    if (--left === 0) process.kill(process.pid, "SIGKILL");
  });
} else console.log(JSON.stringify(await (mode === "real" ? real() : simulated())));
