/** The calls of lasting history, on SQLite. The suite `history` has large tables, and PostgreSQL. */

import { everyCall, everyJob, leaves, onePerCallMore, passes, shows, stores, theRest } from "../checks.mjs";
import { archived, RESULT, recorded, recording, run, waiting } from "../given.mjs";
import { addressOf, dataOf, JOB, QUEUE } from "../scene.mjs";

const TAG = "tenant:1";

const tagged = (scene) => archived(scene, (at) => ({ tags: [TAG], jobId: `order-${at}` }));
const lastId = ({ ids }) => ids.at(-1);
const health = ({ queue }) => queue.getHistoryHealth();

const PAST = { of: "past jobs", calls: 50, given: tagged };
const ALL_PAST = { ...PAST, isPerItem: true };

async function waitingToBeRecorded(scene) {
  await recording(scene);
  await waiting(scene);
}

export const HISTORY_ROWS = {
  "add-history": {
    given: waitingToBeRecorded,
    echomq: ({ queue }, at) => queue.add(JOB, dataOf(at)),
    cli: (_, at) => ["add", QUEUE, JOB, JSON.stringify(dataOf(at))],
    http: (_, at) => ["/jobs", { name: JOB, data: dataOf(at) }],
    python: (_, at) => ["add", [JOB, dataOf(at)]],
    check: leaves("pending", onePerCallMore),
  },
  "cancel-history": {
    given: waitingToBeRecorded,
    echomq: ({ queue, ids }, at) => queue.cancel(ids[at]),
    cli: ({ ids }, at) => ["cancel", QUEUE, ids[at]],
    http: ({ ids }, at) => [`/jobs/${ids[at]}/cancel`, {}],
    python: ({ ids }, at) => ["cancel", [ids[at]]],
    async check(scene) {
      await leaves("pending", theRest)(scene);
      await stores(async () => (await health(scene)).waitingCount, everyCall)(scene);
    },
  },
  "Worker-history": {
    isPerItem: true,
    given: waitingToBeRecorded,
    echomq: (scene) => run(scene),
    check: stores(async (scene) => (await health(scene)).waitingCount + (await scene.counts()).total, 0),
  },
  "Archiver.flush": {
    of: "endings",
    isPerItem: true,
    given: recorded,
    async echomq({ library, options, history }) {
      await using archiver = new library.Archiver(QUEUE, { ...options, history });
      await archiver.flush();
    },
    cli: () => ["archive", QUEUE, "--once"],
    check: stores(async (scene) => (await health(scene)).waitingCount, 0),
  },
  "getJob-history": {
    ...PAST,
    echomq: ({ queue, ids }, at) => queue.getJob(ids[at]),
    cli: ({ ids }, at) => ["job", QUEUE, ids[at]],
    http: ({ ids }, at) => [`/jobs/${ids[at]}`],
    check: shows((_, at) => addressOf(at)),
  },
  "getJob-history-jobId": {
    ...PAST,
    echomq: ({ queue }, at) => queue.getJob(`order-${at}`),
    check: shows(({ ids }, at) => ids[at]),
  },
  "result-history": {
    ...PAST,
    echomq: ({ queue, ids }, at) => queue.result(ids[at]),
    cli: ({ ids }, at) => ["result", QUEUE, ids[at]],
    http: ({ ids }, at) => [`/jobs/${ids[at]}/events`],
    check: shows(RESULT),
  },
  "searchJobs-history": {
    ...ALL_PAST,
    sizes: [100, 1000],
    echomq: ({ queue }) => Array.fromAsync(queue.searchJobs({ tag: TAG })),
    cli: ({ size }) => ["search", QUEUE, "--tag", TAG, "--limit", String(size)],
    check: shows(lastId),
  },
  "retry-history": {
    ...PAST,
    calls: 20,
    echomq: ({ queue, ids }, at) => queue.retry(ids[at], { state: "completed" }),
    cli: ({ ids }, at) => ["retry", QUEUE, ids[at], "--completed"],
    check: leaves("pending", everyCall),
  },
  getEndings: {
    ...PAST,
    echomq: ({ queue, ids }, at) => queue.getEndings(ids[at]),
    cli: ({ ids }, at) => ["endings", QUEUE, ids[at]],
    http: ({ ids }, at) => [`/jobs/${ids[at]}/endings`],
    check: shows("completed"),
  },
  getHistoryHealth: { ...PAST, echomq: health, check: passes(({ isRecording }) => isRecording) },
  eraseHistory: {
    ...ALL_PAST,
    echomq: ({ queue }) => queue.eraseHistory({ tag: TAG }),
    cli: () => ["erase-history", QUEUE, "--tag", TAG, "--yes"],
    check: shows(everyJob),
  },
  setHistory: {
    ...PAST,
    calls: 20,
    echomq: ({ queue }) => queue.setHistory("attach"),
    cli: () => ["set-history", QUEUE, "attach", "--yes"],
    check: stores(health, "attached"),
  },
};
