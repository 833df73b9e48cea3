/** Measures jobs per second and CPU time per job. The first fifth of each run is warm-up. */

import { signal, startMeter } from "../meter.mjs";
import { BULK, JOB_NAME, PAYLOAD, WARM_UP } from "../rows.mjs";
import { countedOf } from "../wire.ts";
import { COMMAND_NAMES } from "./commands.mjs";

/** The maximum number of unfinished flows. */
const FLOWS_OPEN = 50;

const RESULT = { isSent: true };

/** Adds single jobs, `concurrency` at a time. */
export async function add(driver, { concurrency, jobs, serverPid }) {
  const warm = Math.floor(jobs * WARM_UP);
  await addInFlight(() => driver.add(), concurrency, warm);
  const read = startMeter(serverPid);
  await addInFlight(() => driver.add(), concurrency, jobs - warm);
  return read(jobs - warm);
}

/** Adds one bulk at a time. */
export async function bulk(driver, { jobs, serverPid }) {
  const items = itemsOf(BULK, () => PAYLOAD);
  const bulks = Math.ceil(jobs / BULK);
  const warm = Math.ceil(bulks * WARM_UP);
  for (let at = 0; at < warm; at++) await driver.addMany(items);
  const read = startMeter(serverPid);
  for (let at = warm; at < bulks; at++) await driver.addMany(items);
  return read((bulks - warm) * BULK);
}

/** Like {@link add} with raw `ENQUEUE` commands. Also returns the command's execution time. */
export async function enqueue(driver, { concurrency, jobs, serverPid, server, url }) {
  const isCounted = server === "valkey" || server === "module";
  const before = isCounted ? await countedOf(url, COMMAND_NAMES) : undefined;
  const figures = await add({ add: driver.protocol.enqueue }, { concurrency, jobs, serverPid });
  if (before === undefined) return figures;
  const now = await countedOf(url, COMMAND_NAMES);
  return { ...figures, actUs: (now.us - before.us) / (now.calls - before.calls) };
}

/** Empties a full queue with handlers that do nothing but return a result. */
export async function work(driver, { concurrency, jobs, lanes = 0, isKept = false, serverPid }) {
  await fill(driver, jobs, (at) => (lanes === 0 ? undefined : { lane: `lane-${at % lanes}` }));
  return await empty(driver, { concurrency, jobs, isKept, serverPid }, () => RESULT);
}

/** Like {@link work}, but 30% of jobs fail once and are retried immediately. */
export async function retries(driver, { concurrency, jobs, serverPid }) {
  await fill(
    driver,
    jobs,
    () => driver.retryOptions,
    (at) => ({ ...PAYLOAD, campaign: at }),
  );
  const failed = new Set();
  return await empty(driver, { concurrency, jobs, serverPid }, ({ campaign }) => {
    if (campaign % 10 >= 3 || failed.has(campaign)) return RESULT;
    failed.add(campaign);
    throw new Error("the mail server is unreachable");
  });
}

/** Measures flows from the add to the parent's completion. */
export async function flows(driver, { children, jobs, serverPid }) {
  const warm = Math.floor(jobs * WARM_UP);
  let ended = 0;
  let read;
  const all = signal();
  const places = [];
  const addFlow = await driver.flow(children, () => {
    ended += 1;
    places.shift()?.();
    if (ended === warm) read = startMeter(serverPid);
    if (ended === jobs) all.tell(read(jobs - warm));
  });
  const adds = [];
  for (let added = 0; added < jobs; added++) {
    if (added - ended >= FLOWS_OPEN) await new Promise((resolve) => places.push(resolve));
    adds.push(addFlow());
  }
  await Promise.all(adds);
  return await all.heard;
}

/** Adds jobs in bulks. `optionsOf` and `dataOf` receive the job's index. */
export async function fill(driver, jobs, optionsOf = () => undefined, dataOf = () => PAYLOAD, name = JOB_NAME) {
  for (let from = 0; from < jobs; from += BULK) {
    const count = Math.min(BULK, jobs - from);
    await driver.addMany(
      itemsOf(
        count,
        (at) => dataOf(from + at),
        (at) => optionsOf(from + at),
        name,
      ),
    );
  }
}

/** Makes `count` calls, `inFlight` at a time. */
export async function addInFlight(call, inFlight, count) {
  let left = count;
  const one = async () => {
    while (left > 0) {
      left -= 1;
      await call();
    }
  };
  await Promise.all(Array.from({ length: inFlight }, one));
}

/** Processes the queue, counting only successful attempts. */
async function empty(driver, { concurrency, jobs, isKept, serverPid }, handle) {
  const warm = Math.floor(jobs * WARM_UP);
  const all = signal();
  let count = 0;
  let read;
  await driver.work(
    async (data) => {
      const result = handle(data);
      count += 1;
      if (count === warm) read = startMeter(serverPid);
      if (count === jobs) all.tell(read(jobs - warm));
      return result;
    },
    concurrency,
    { isKept },
  );
  return await all.heard;
}

function itemsOf(count, dataOf, optionsOf = () => undefined, name = JOB_NAME) {
  return Array.from({ length: count }, (_, at) => {
    const opts = optionsOf(at);
    return opts === undefined ? { name, data: dataOf(at) } : { name, data: dataOf(at), opts };
  });
}
