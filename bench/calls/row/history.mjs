/** The calls of lasting history, on SQLite. The suite `history` has the reads that reach it under other names. */

import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { everyJob, passes, shows, stores } from "../checks.mjs";
import { JOB, QUEUE, until } from "../scene.mjs";

const TAG = "tenant:1";

/** Completed jobs with one tag, which are only in a new database. */
async function archived(scene) {
  const { library, folder, size } = scene;
  const definition = library.defineQueue(QUEUE, { jobs: { [JOB]: {} }, history: { age: "forever" } });
  const options = { ...scene.options, history: `sqlite:${join(folder, `${randomUUID()}.db`)}` };
  scene.queue = scene.keep(new library.Queue(definition, options));
  await scene.fill(() => ({ tags: [TAG] }));
  await using worker = new library.Worker(definition, definition.handlers({ [JOB]() {} }), options);
  await until(worker, "completed", size);
}

export const HISTORY_ROWS = {
  getEndings: {
    given: archived,
    echomq: ({ queue, ids }, at) => queue.getEndings(ids[at]),
    check: shows("completed"),
  },
  getHistoryHealth: {
    given: archived,
    echomq: ({ queue }) => queue.getHistoryHealth(),
    check: passes(({ isRecording }) => isRecording),
  },
  eraseHistory: {
    given: archived,
    calls: 1,
    isPerItem: true,
    echomq: ({ queue }) => queue.eraseHistory({ tag: TAG }),
    check: shows(everyJob),
  },
  setHistory: {
    given: archived,
    calls: 20,
    echomq: ({ queue }) => queue.setHistory("attach"),
    check: stores(({ queue }) => queue.getHistoryHealth(), "attached"),
  },
};
