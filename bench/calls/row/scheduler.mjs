/** Job schedulers. */

import { everyCall, everyJob, leaves, passes, shows, stores, theRest } from "../checks.mjs";
import { cronOf, schedulerOf, schedulers } from "../given.mjs";
import { allPages, dataOf, JOB, QUEUE, range } from "../scene.mjs";

const USUAL = { of: "schedulers", sizes: [50, 500], calls: 50, given: schedulers };

const listAll = ({ queue, isBullmq }) =>
  isBullmq ? queue.getJobSchedulers() : allPages("schedulers", (page) => queue.getJobSchedulers(page));
const countAll = async (scene) => (await listAll(scene)).length;
const countPaused = async (scene) => (await listAll(scene)).filter(({ info }) => info.isPaused).length;
const cli = (command) => (_, at) => ["repeat", command, QUEUE, schedulerOf(at)];

export const SCHEDULER_ROWS = {
  upsertJobScheduler: {
    ...USUAL,
    echomq: ({ queue }, at) => queue.upsertJobScheduler(`new-${at}`, cronOf(at), { name: JOB, data: dataOf(at) }),
    bullmq: true,
    cli: (_, at) => ["repeat", "add", QUEUE, `new-${at}`, "--pattern", cronOf(at).pattern, "--tz", cronOf(at).tz],
    check: stores(countAll, ({ size, calls }) => size + calls),
  },
  "searchJobs-scheduler": {
    ...USUAL,
    calls: 5,
    async given(scene) {
      await schedulers(scene);
      await Promise.all(range(scene.size, (at) => scene.queue.runJobScheduler(schedulerOf(at))));
    },
    echomq: ({ queue }, at) => Array.fromAsync(queue.searchJobs({ scheduler: schedulerOf(at) })),
    cli: (_, at) => ["search", QUEUE, "--scheduler", schedulerOf(at)],
    check: shows((_, at) => schedulerOf(at)),
  },
  syncJobSchedulers: {
    ...USUAL,
    isPerItem: true,
    given: undefined,
    echomq: ({ queue, size }) =>
      queue.syncJobSchedulers(
        "app",
        range(size, (at) => ({ id: schedulerOf(at), repeat: cronOf(at), name: JOB, data: dataOf(at) })),
      ),
    check: stores(countAll, everyJob),
  },
  getJobScheduler: {
    ...USUAL,
    echomq: ({ queue }, at) => queue.getJobScheduler(schedulerOf(at)),
    bullmq: true,
    check: shows((_, at) => schedulerOf(at)),
  },
  getJobSchedulers: {
    ...USUAL,
    isPerItem: true,
    echomq: listAll,
    bullmq: true,
    cli: () => ["repeat", "list", QUEUE],
    check: shows(schedulerOf(0)),
  },
  removeJobScheduler: {
    ...USUAL,
    echomq: ({ queue }, at) => queue.removeJobScheduler(schedulerOf(at)),
    bullmq: true,
    cli: cli("remove"),
    check: stores(countAll, theRest),
  },
  runJobScheduler: {
    ...USUAL,
    echomq: ({ queue }, at) => queue.runJobScheduler(schedulerOf(at)),
    cli: cli("run"),
    check: leaves("pending", everyCall),
  },
  previewJobScheduler: {
    ...USUAL,
    echomq: ({ queue }, at) => queue.previewJobScheduler(schedulerOf(at)),
    cli: cli("preview"),
    check: passes((times) => JSON.stringify(times).match(/\d{4}-\d\d-\d\dT/g).length > 1),
  },
  skipJobScheduler: {
    ...USUAL,
    echomq: ({ queue }, at) => queue.skipJobScheduler(schedulerOf(at)),
    check: passes((time) => time > new Date(0)),
  },
  pauseJobScheduler: {
    ...USUAL,
    echomq: ({ queue }, at) => queue.pauseJobScheduler(schedulerOf(at)),
    cli: cli("pause"),
    check: stores(countPaused, everyCall),
  },
  resumeJobScheduler: {
    ...USUAL,
    async given(scene) {
      await schedulers(scene);
      await Promise.all(range(scene.size, (at) => scene.queue.pauseJobScheduler(schedulerOf(at))));
    },
    echomq: ({ queue }, at) => queue.resumeJobScheduler(schedulerOf(at)),
    cli: cli("resume"),
    check: stores(countPaused, theRest),
  },
};
