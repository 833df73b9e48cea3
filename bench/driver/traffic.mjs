/** Opens a queue for the ordinary workloads. EchoMQ and BullMQ run this same code. */

import { definedQueue, EXPIRING_RESULTS, ownerOf, pruneTags, zodSchemas } from "../defined-job.mjs";
import { JOB_NAME } from "../rows.mjs";

/** A limit that is never reached. */
const RATE = { max: 1_000_000, duration: 1000 };

/** BullMQ has no such limits, and runs without them. */
const TENANT_LIMITS = { concurrency: 5 };

/**
 * Returns the `traffic` call of a driver. Its `lanes` are ordered. With `tenants`, a bulk is spread over that many
 * lanes without settings, if the library has lanes. With `isDefined`, a library without definitions gets the same data
 * as a plain job.
 */
export function trafficOf(library, connection) {
  const { Queue, QueueEvents, Worker } = library;
  return async (name, { isKept, isLimited, hasTenantLimits, isDefined, tenants = 0, lanes }) => {
    const backoff = { type: "exponential", delay: 1000 };
    const defaultJobOptions = { attempts: 3, backoff, removeOnComplete: isKept ? 200 : true };
    const definition =
      isDefined && "defineQueue" in library && definedQueue(library, name, await zodSchemas(), EXPIRING_RESULTS);
    const queue = definition
      ? new Queue(definition, { connection })
      : new Queue(name, { connection, defaultJobOptions });
    let serial = 0;
    const owned = (data) => (isDefined ? { ...ownerOf(serial++), ...data } : data);
    const open = isKept ? [queue, new QueueEvents(name, { connection }).on("completed", () => {})] : [queue];
    await Promise.all(open.map((one) => one.waitUntilReady()));
    if (lanes.length > 0) await queue.setLimits({ lanes: { ordered: true } });
    if (hasTenantLimits) await queue.setLimits?.({ lanes: TENANT_LIMITS });
    if (isLimited) await (queue.setLimits?.({ rate: RATE }) ?? queue.setGlobalRateLimit(RATE.max, RATE.duration));
    const optionsAt = (at) => (tenants > 0 && "lane" in queue ? { lane: `tenant-${at % tenants}` } : undefined);
    return {
      addMany: (list) =>
        queue.addBulk(list.map((data, at) => ({ name: JOB_NAME, data: owned(data), opts: optionsAt(at) }))),
      add: (data, lane) => queue.add(JOB_NAME, owned(data), lane === undefined ? undefined : { lane }),
      work: (handler, concurrency, onCompleted) => {
        const handlers = definition ? definition.handlers({ [JOB_NAME]: handler }) : handler;
        const worker = new Worker(definition || name, handlers, { connection, concurrency }).on(
          "completed",
          onCompleted,
        );
        open.push(worker);
        return worker.waitUntilReady();
      },
      pruneTags: definition ? () => pruneTags(library, connection, name) : undefined,
      close: () => Promise.all(open.map((one) => one.close())),
    };
  };
}
