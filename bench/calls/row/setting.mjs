/** A queue's stored settings, and opening and closing it. */

import { passes, shows, stores } from "../checks.mjs";
import { held, waiting } from "../given.mjs";
import { dataOf, JOB, QUEUE } from "../scene.mjs";

/** Each call sets another number, so that none of them finds its work done. */
const numberOf = (at) => 100_000 + at;
const lastNumber = ({ calls }) => numberOf(calls - 1);

const setLimits = ({ queue }, at) => queue.setLimits({ concurrency: numberOf(at) });
const setBullmqLimit = ({ queue }, at) => queue.setGlobalConcurrency(numberOf(at));
const readLimits = ({ queue, isBullmq }) => (isBullmq ? queue.getGlobalConcurrency() : queue.limits());
const setRetention = ({ queue }, at) => queue.setRetention({ removeOnComplete: { count: numberOf(at) } });
const keepEvents = ({ queue }, at) => queue.keepEvents({ maxBytes: numberOf(at) });

/** A backlog, and then `change`. */
const after = (change) => async (scene) => {
  await waiting(scene);
  await change(scene, 0);
};

/** The calls alternate between two states. Their number is odd, so the last one sets the same state as the first. */
const ALTERNATING = { calls: 199, given: waiting };

export const SETTING_ROWS = {
  pause: {
    ...ALTERNATING,
    covers: ["resume"],
    echomq: ({ queue }, at) => (at % 2 === 0 ? queue.pause() : queue.resume()),
    bullmq: true,
    cli: () => ["pause", QUEUE],
    check: stores(({ queue }) => queue.isPaused(), true),
  },
  resume: {
    given: after(({ queue }) => queue.pause()),
    cli: () => ["resume", QUEUE],
    check: stores(({ queue }) => queue.isPaused(), false),
  },
  isPaused: {
    given: after(({ queue }) => queue.pause()),
    echomq: ({ queue }) => queue.isPaused(),
    bullmq: true,
    check: shows(true),
  },
  setLimits: {
    given: waiting,
    echomq: setLimits,
    bullmq: setBullmqLimit,
    cli: (_, at) => ["limits", QUEUE, "--concurrency", String(numberOf(at))],
    check: stores(readLimits, lastNumber),
  },
  "setLimits-onDead": {
    of: "held lanes",
    sizes: [100, 1000],
    isPerItem: true,
    given: held,
    echomq: ({ queue }) => queue.setLimits({ lanes: { onDead: "continue" } }),
    cli: () => ["limits", QUEUE, "--lane-on-dead", "continue"],
    check: stores(({ queue }) => queue.getHeldLaneCount(), 0),
  },
  limits: {
    given: after((scene) => (scene.isBullmq ? setBullmqLimit : setLimits)(scene, 0)),
    echomq: ({ queue }) => queue.limits(),
    bullmq: ({ queue }) => Promise.all([queue.getGlobalConcurrency(), queue.getGlobalRateLimit()]),
    cli: () => ["limits", QUEUE],
    check: shows(numberOf(0)),
  },
  setRetention: { given: waiting, echomq: setRetention, check: stores(({ queue }) => queue.retention(), lastNumber) },
  retention: { given: after(setRetention), echomq: ({ queue }) => queue.retention(), check: shows(numberOf(0)) },
  keepEvents: { given: waiting, echomq: keepEvents, check: stores(({ queue }) => queue.keptEvents(), lastNumber) },
  keptEvents: { given: after(keepEvents), echomq: ({ queue }) => queue.keptEvents(), check: shows(numberOf(0)) },
  setOrder: {
    ...ALTERNATING,
    echomq: ({ queue }, at) => queue.setOrder(at % 2 === 0 ? "lifo" : "fifo"),
    check: stores(({ queue }) => queue.order(), "lifo"),
  },
  order: {
    given: after(({ queue }) => queue.setOrder("fifo")),
    echomq: ({ queue }) => queue.order(),
    check: shows("fifo"),
  },
  close: {
    of: "queues",
    sizes: [10, 100],
    covers: ["waitUntilReady", "on", "once", "off"],
    async echomq({ library, options }, at) {
      const queue = new library.Queue(`queue-${at}`, options);
      const listener = () => {};
      queue.on("error", listener).off("error", listener).once("error", listener);
      await queue.waitUntilReady();
      const job = await queue.add(JOB, dataOf(at));
      await queue.close();
      return job;
    },
    bullmq: true,
    check: passes(({ id }) => id.length > 0),
  },
};
