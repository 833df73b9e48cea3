/**
 * Counts the cost of each growing workflow at two sizes. Real workers run on the embedded engine under virtual time, so
 * the counts do not depend on timing. The cost is linear if a unit costs as much at both sizes.
 */

import { Limiter } from "../../dist/index.js";
import { createTestWorld } from "../../dist/integrations/testing/index.js";
import { CommandTable } from "../../dist/storage/embedded/command/command-table.js";
import { startWorkflows, storing, WORKFLOWS } from "../steps/growing-workflows.mjs";

/** Counts need no long runs, so the workflows are smaller than in the suite. */
const SIZE_DIVISOR = 4;

const TICK_MS = 100;
const TICKS_MAX = 1200;

const workflowRow = (workflow) => ({
  size: Math.ceil(workflow.size / SIZE_DIVISOR),
  work: ({ count, run }, size) => count(() => run(workflow, size)),
});

/** A child of 2 to 60 s. Only virtual time can wait for many of them. */
const slowCall = (step, at) =>
  step.call(`page-${at}`, { queueName: "pages", name: "page", data: { ms: 2000 + ((at * 7919) % 58_000) } });

const slowRow = (size, run) => ({ size, tickMs: 2000, work: workflowRow({ size, run }).work });

/** Makes `size` slow calls, `width` at a time. */
function slowPool(size, { step }, width) {
  let next = 0;
  const callInTurn = async () => {
    while (next < size) await slowCall(step, next++);
  };
  return Promise.all(Array.from({ length: width }, callInTurn));
}

/** Each row passes the part of its work that is measured to `count`. */
const ROWS = {
  ...Object.fromEntries(Object.entries(WORKFLOWS).map(([name, workflow]) => [name, workflowRow(workflow)])),
  "slow calls": slowRow(60, (size, context) => slowPool(size, context, size)),
  "slow calls, ten at a time": slowRow(20, (size, context) => slowPool(size, context, 10)),
  "cancelled calls": {
    size: 25,
    work({ count, run }, size) {
      const child = { queueName: "pages", name: "page", data: {}, opts: { delay: "1h" } };
      const calls = (step) => Promise.all(Array.from({ length: size }, (_, at) => step.call(`page-${at}`, child)));
      const race = (_size, { step }) => step.race("race", { calls, late: () => step.sleep("deadline", 100) });
      return count(() => run({ run: race }, size));
    },
  },
  "list and explain": {
    size: 75,
    work({ count, run, queue }, size) {
      const inspect = (id) => count(() => Promise.all([queue.searchJobs(), queue.explain(id)]));
      return run(storing(queue, inspect), size);
    },
  },
  "cancel a lane of ten": {
    size: 100,
    async work({ count, queue }, size) {
      const job = (_, at) => ({ name: "flow", data: {}, opts: { lane: at < 10 ? "small" : "large" } });
      await queue.pause();
      await queue.addBulk(Array.from({ length: size }, job));
      await count(() => queue.cancelJobs({ lane: "small" }));
    },
  },
};

/** Returns the figures by baseline key. */
export async function growthCosts() {
  const figures = {};
  for (const [name, row] of Object.entries(ROWS)) {
    for (const size of [row.size, 10 * row.size]) {
      const { commands, bytes, dataBytes, largest } = await measure(name, size);
      figures[`${name} x${size}: commands a unit`] = commands / size;
      figures[`${name} x${size}: bytes a unit`] = bytes / size;
      figures[`${name} x${size}: bytes in the server a unit`] = dataBytes / size;
      if (size > row.size) figures[`${name} x${size}: bytes of the largest call`] = largest;
    }
  }
  for (const size of [24, 240]) figures[`paced permits x${size}: entries a step`] = (await pacedEntries(size)) / size;
  return figures;
}

/**
 * Counts how often the functions of parallel steps are entered, when a token bucket resumes the job for each permit.
 */
async function pacedEntries(size) {
  const world = createTestWorld({ seed: 1 });
  const rate = { max: 55, duration: "1m", algorithm: "bucket", burst: 5 };
  const provider = new Limiter("provider", { concurrency: 5, rate, connection: world.connection });
  const counts = { entries: 0, calls: 0 };
  const call = () => new Promise((resolve) => world.clock.after(800, () => resolve(++counts.calls)));
  world.worker("flows", async (_job, context) => {
    const enter = () => {
      counts.entries += 1;
      return provider.run(context, call);
    };
    await context.step.version(1);
    await Promise.all(Array.from({ length: size }, (_, at) => context.step.run(`chunk-${at}`, enter)));
  });
  await world.queue("flows").add("flow", {});
  await world.clock.advance(size * 2000);
  await world.close();
  if (counts.calls !== size) throw new Error(`${size} paced steps made ${counts.calls} calls.`);
  return counts.entries;
}

async function measure(name, size) {
  const world = createTestWorld({ seed: 1 });
  const engine = world.connection;
  const queue = world.queue("flows");
  const run = startWorkflows({
    queue,
    startWorker: (...args) => world.worker(...args),
    createLimiter: (limiter, limits) => new Limiter(limiter, { ...limits, connection: engine }),
    pause: (ms) => new Promise((resolve) => engine.ports.clock.after(ms, resolve)),
  });
  const state = { hasEnded: false };
  const count = async (work) => {
    state.costs = await costsOf(engine, work);
  };
  const working = ROWS[name].work({ count, run, queue }, size).finally(() => {
    state.hasEnded = true;
  });
  for (let ticks = 0; !state.hasEnded; ticks++) {
    if (ticks > TICKS_MAX) throw new Error(`The row "${name}" did not end at size ${size}.`);
    await Promise.race([working, world.clock.advance(ROWS[name].tickMs ?? TICK_MS)]);
  }
  await world.close();
  return state.costs;
}

/** Counts the data commands and their bytes, also inside scripts, and the bytes of the requests and replies. */
async function costsOf(engine, work) {
  const costs = { commands: 0, bytes: 0, dataBytes: 0, largest: 0 };
  const countBytes = async (args, reply) => {
    const bytes = sizeOf([args, await reply.catch(String)]);
    costs.bytes += bytes;
    costs.largest = Math.max(costs.largest, bytes);
  };
  const restorers = [
    observe(CommandTable.prototype, "run", (args, reply) => {
      costs.commands += 1;
      costs.dataBytes += sizeOf([args, reply]);
    }),
    observe(engine, "act", countBytes),
    observe(engine, "command", countBytes),
  ];
  try {
    await work();
  } finally {
    for (const restore of restorers) restore();
  }
  return costs;
}

function observe(target, method, listener) {
  const original = target[method];
  target[method] = function (...args) {
    const result = original.apply(this, args);
    listener(args, result);
    return result;
  };
  return () => {
    target[method] = original;
  };
}

function sizeOf(value) {
  return Array.isArray(value) ? value.reduce((sum, item) => sum + sizeOf(item), 0) : String(value ?? "").length;
}
