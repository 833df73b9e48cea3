/** The calls of `acrossQueues`. The variant `beside` has a tenant of ten jobs among many of other tenants. */

import { everyJob, leaves, passes, shows, stores } from "../checks.mjs";
import { archived, laneOf } from "../given.mjs";
import { dataOf, JOB, range } from "../scene.mjs";

const TAG = "user:1";
const LANE = laneOf(1);
const OWN_JOBS = 10;

const across = ({ library, url, history }, tenant = { tag: TAG }) =>
  library.acrossQueues(tenant, { connection: url, history });

/** The first jobs are the tenant's, and each other one has a tenant of its own. */
const firstTagged = (at) => ({ tags: [at < OWN_JOBS ? TAG : `user:${at}`] });

const OWN = { isPerItem: true, given: (scene) => scene.fill(() => ({ tags: [TAG] })) };
const BESIDE = { of: "jobs of others", sizes: [500, 10_000], calls: 1 };
const besideOthers = (scene) => scene.fill(firstTagged, OWN_JOBS + scene.size);

const LIST = { echomq: (scene) => Array.fromAsync(across(scene).jobs()) };
const CANCEL = { echomq: (scene) => across(scene).cancel(), cli: () => ["across", "cancel", "--tag", TAG, "--yes"] };
const ERASE = { echomq: (scene) => across(scene).erase(), cli: () => ["across", "erase", "--tag", TAG, "--yes"] };

/** Each queue has one job of the tenant. */
async function inQueues(scene) {
  scene.queues = range(scene.size, (at) => scene.keep(new scene.library.Queue(`queue-${at}`, scene.options)));
  await Promise.all(scene.queues.map((queue, at) => queue.add(JOB, dataOf(at), { lane: LANE, tags: [TAG] })));
}

const QUEUES = { of: "queues", sizes: [10, 100], isPerItem: true, given: inQueues };
const isPaused = async ({ queues }) => (await queues.at(-1).lane(LANE).status()).isPaused;

export const TENANT_ROWS = {
  "acrossQueues.jobs": {
    ...OWN,
    ...LIST,
    cli: ({ size }) => ["across", "list", "--tag", TAG, "--limit", String(size)],
    check: shows(({ ids }) => ids.at(-1)),
  },
  "acrossQueues.jobs-beside": {
    ...BESIDE,
    ...LIST,
    given: besideOthers,
    check: passes((jobs) => jobs.length === OWN_JOBS),
  },
  "acrossQueues.pause": {
    ...QUEUES,
    echomq: (scene) => across(scene, { lane: LANE }).pause(),
    cli: () => ["across", "pause", "--lane", LANE],
    check: stores(isPaused, true),
  },
  "acrossQueues.resume": {
    ...QUEUES,
    async given(scene) {
      await inQueues(scene);
      await across(scene, { lane: LANE }).pause();
    },
    echomq: (scene) => across(scene, { lane: LANE }).resume(),
    cli: () => ["across", "resume", "--lane", LANE],
    check: stores(isPaused, false),
  },
  "acrossQueues.cancel": { ...OWN, ...CANCEL, check: leaves("total", 0) },
  "acrossQueues.cancel-beside": { ...BESIDE, ...CANCEL, given: besideOthers, check: leaves("total", everyJob) },
  "acrossQueues.erase": { ...OWN, ...ERASE, check: leaves("total", 0) },
  "acrossQueues.erase-beside": { ...BESIDE, ...ERASE, given: besideOthers, check: leaves("total", everyJob) },
  "acrossQueues.erase-queues": { ...QUEUES, ...ERASE, check: shows(everyJob) },
  "acrossQueues.erase-history": {
    ...OWN,
    ...ERASE,
    of: "past jobs",
    given: (scene) => archived(scene, () => ({ tags: [TAG] })),
    check: shows(everyJob),
  },
  "acrossQueues.erase-history-beside": {
    ...BESIDE,
    ...ERASE,
    of: "past jobs",
    sizes: [200, 2000],
    given: (scene) => archived(scene, firstTagged),
    check: shows(OWN_JOBS),
  },
};
