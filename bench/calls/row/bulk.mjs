/** Actions on all jobs of a queue. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { ask } from "../../wire.ts";
import { everyJob, leaves, shows } from "../checks.mjs";
import { dead, delayed, waiting } from "../given.mjs";
import { JOB, QUEUE } from "../scene.mjs";

const BULK = { isPerItem: true, sizes: [500, 5000], given: waiting };
const REMOVAL = { ...BULK, bullmq: ({ queue }) => queue.clean(0, 0, "wait"), check: leaves("total", 0) };

const ADD_OTHER_KEYS = "for i = 1, ARGV[1] do redis.call('SET', 'cache:' .. i, 1) end return 0";

const exportAll = ({ library, url }) => buffer(Readable.from(library.exportQueues({ connection: url })));

export const BULK_ROWS = {
  retryJobs: {
    ...BULK,
    given: dead,
    echomq: ({ queue }) => queue.retryJobs({}),
    bullmq: true,
    cli: () => ["retry", QUEUE, "--all"],
    check: leaves("pending", everyJob),
  },
  promoteJobs: {
    ...BULK,
    given: delayed,
    echomq: ({ queue }) => queue.promoteJobs({}),
    bullmq: true,
    cli: () => ["search", QUEUE, "scheduled", "--promote", "--yes"],
    check: leaves("pending", everyJob),
  },
  cancelJobs: {
    ...REMOVAL,
    echomq: ({ queue }) => queue.cancelJobs({ name: JOB }),
    cli: () => ["search", QUEUE, "--name", JOB, "--cancel", "--yes"],
  },
  removeJobs: {
    ...REMOVAL,
    echomq: ({ queue }) => queue.removeJobs({ state: "pending" }),
    cli: () => ["search", QUEUE, "pending", "--remove", "--yes"],
  },
  clean: {
    ...REMOVAL,
    echomq: ({ queue }) => queue.clean({ state: "pending" }),
    cli: () => ["clean", QUEUE, "pending", "--yes"],
  },
  drain: { ...REMOVAL, echomq: ({ queue }) => queue.drain(), bullmq: true, cli: () => ["drain", QUEUE, "--yes"] },
  obliterate: {
    ...REMOVAL,
    echomq: ({ queue }) => queue.obliterate({ force: true }),
    bullmq: true,
    cli: () => ["obliterate", QUEUE, "--force", "--yes"],
  },
  "obliterate-beside": {
    of: "other keys",
    sizes: [1000, 100_000],
    calls: 1,
    async given(scene) {
      await ask(scene.url, "EVAL", ADD_OTHER_KEYS, "0", String(scene.size));
      await scene.fill(undefined, 10);
    },
    echomq: ({ queue }) => queue.obliterate({ force: true }),
    bullmq: true,
    check: leaves("total", 0),
  },
  doctor: {
    ...BULK,
    echomq: ({ queue }) => queue.doctor(),
    cli: () => ["doctor", QUEUE],
    // It reads each job twice: in its state's set, and by its key.
    check: shows(({ size }) => 2 * size),
  },
  exportQueues: {
    ...BULK,
    sizes: [200, 2000],
    echomq: async (scene) => String(await exportAll(scene)),
    cli: () => ["export", QUEUE],
    check: shows(({ ids }) => ids.at(-1)),
  },
  importQueues: {
    ...BULK,
    sizes: [200, 2000],
    async given(scene) {
      await waiting(scene);
      scene.exported = await exportAll(scene);
      writeFileSync(join(scene.folder, "mail.export"), scene.exported);
      await scene.queue.obliterate({ force: true });
    },
    echomq: ({ library, url, exported }) => library.importQueues(() => [exported], { connection: url }),
    cli: () => ["import", "mail.export"],
    check: leaves("pending", everyJob),
  },
};
