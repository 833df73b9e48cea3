/** The states in which rows start. Each function prepares a scene with `size` items, and is not timed. */

import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { dataOf, JOB, QUEUE, range, until } from "./scene.mjs";

export const HOUR_MS = 3_600_000;
export const RESULT = "delivered";

/** The first error blocks such a workflow. */
const WORKFLOW = { opts: { attempts: 1 }, ifExhausted: "block" };

export const laneOf = (at) => `tenant-${at}`;
export const schedulerOf = (at) => `scheduler-${at}`;
export const cronOf = (at) => ({ pattern: `${at % 60} 9 * * MON`, tz: "Europe/Berlin" });

export const waiting = (scene) => scene.fill();
export const delayed = (scene) => scene.fill(() => ({ delay: HOUR_MS }));

/** One job in each lane. BullMQ has no lanes, and gets plain jobs. */
export const inLanes = (scene) => scene.fill((at) => (scene.isBullmq ? {} : { lane: laneOf(at) }));

/** Adds jobs, and lets each die. `optionsOf` returns further options of each. */
export async function dead(scene, optionsOf = () => ({})) {
  await scene.fill((at) => ({ attempts: 1, ...optionsOf(at) }));
  const worker = scene.worker(() => Promise.reject(new Error("No such address")));
  await until(worker, "failed", scene.size);
  await worker.close();
}

/** Ordered lanes, each held by a dead job. */
export async function held(scene) {
  await scene.queue.setLimits({ lanes: { ordered: true } });
  await dead(scene, (at) => ({ lane: laneOf(at) }));
}

/** Turns history on, with a new SQLite database. */
export async function recording(scene) {
  const { library, folder } = scene;
  scene.history = `sqlite:${join(folder, `${randomUUID()}.db`)}`;
  scene.definition = library.defineQueue(QUEUE, { jobs: { [JOB]: {} }, history: { age: "forever" } });
  const options = { ...scene.options, history: scene.history };
  scene.queue = scene.keep(new library.Queue(scene.definition, options));
  await using archiver = new library.Archiver(scene.definition, options);
  await archiver.waitUntilReady();
}

/** Completes the jobs of a queue that is `recording`, and archives them unless `history` is `false`. */
export async function run({ library, definition, options, size, ...scene }, history = scene.history) {
  const handlers = definition.handlers({ [JOB]: () => RESULT });
  await using worker = new library.Worker(definition, handlers, { ...options, history, concurrency: 20 });
  await until(worker, "completed", size);
}

/** Completed jobs whose snapshots wait for an archiver. */
export async function recorded(scene, optionsOf) {
  await recording(scene);
  await scene.fill(optionsOf);
  await run(scene, false);
}

/** Completed jobs that are only in the database. */
export async function archived(scene, optionsOf) {
  await recorded(scene, optionsOf);
  await using archiver = new scene.library.Archiver(QUEUE, { ...scene.options, history: scene.history });
  await archiver.flush();
}

/** Completed jobs that are kept, with their results and statistics. */
export async function completed(scene) {
  await scene.fill(() => ({ removeOnComplete: false }));
  const worker = scene.worker(async () => RESULT);
  await until(worker, "completed", scene.size);
  await worker.close();
}

export async function schedulers({ queue, size }) {
  const upsert = (at) => queue.upsertJobScheduler(schedulerOf(at), cronOf(at), { name: JOB, data: dataOf(at) });
  await Promise.all(range(size, upsert));
}

/** Adds workflows, and runs them until each is in `state`: by default, waiting or blocked. Returns their worker. */
export async function workflows(scene, handler, state = "scheduled") {
  const { library, options, size } = scene;
  const definition = library.defineQueue(QUEUE, {
    workflows: {
      [JOB]: { ...WORKFLOW, messages: { approve: library.typed() }, replies: { approve: library.typed() } },
    },
  });
  scene.queue = scene.keep(new library.Queue(definition, options));
  await scene.fill();
  const worker = scene.keep(
    new library.Worker(definition, definition.handlers({ [JOB]: handler }), { ...options, concurrency: 100 }),
  );
  await eventually(async () => (await scene.counts())[state] === size);
  return worker;
}

/** Polls until `isDone`. The runner ends a process in which that never happens. */
export async function eventually(isDone) {
  while (!(await isDone())) await pause(5);
}
