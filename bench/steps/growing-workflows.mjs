/** A workflow for each quantity that can grow. The growth suite times them, and the guard counts their costs. */

import { signal } from "../meter.mjs";

const RESULT = "x".repeat(20_000);
/** A call outlasts the second for which a step waits in place by default. */
const PROVIDER = { concurrency: 20, callMs: 1100 };
const PAGE = "x".repeat(1000);

const times = (length, make) => Array.from({ length }, (_, at) => make(at));
const page = (queueName, at) => ({ queueName, name: "page", data: { ms: 200 + ((at * 137) % 400) } });
const calls =
  (queueName) =>
  (size, { step }) =>
    Promise.all(times(size, (at) => step.call(`page-${at}`, page(queueName, at))));
const retries =
  (backoff) =>
  (size, { step }) =>
    Promise.all(times(size, (at) => step.run(`send-${at}`, failOnce, { attempts: 2, backoff })));

/** The error has no stack, whose size would depend on the checkout's path. */
function failOnce({ attempt }) {
  if (attempt === 1) throw Object.assign(new Error("HTTP 503"), { stack: undefined });
}

/** Takes the next event unless `stop` comes first, which it never does. Resolves to whether it was the last. */
async function eventOrStop(step, at = 0) {
  const { data } = await Promise.race(["event", "stop"].map((name) => step.wait(`${name}-${at}`, { for: name })));
  return data.isLast;
}

/**
 * `size` is the smaller of a row's two sizes. With `message`, which names them, the job starts with that many unread
 * messages. `run` returns false if it leaves work to a successor. With `rate`, the job is in a lane with that limit.
 */
export const WORKFLOWS = {
  turns: {
    size: 30,
    async run(size, { step }) {
      for (let turn = 0; turn < size; turn++) {
        await step.run(`model-${turn}`, () => RESULT);
        await step.sleep(`pause-${turn}`, 30);
      }
    },
  },
  "children.run": {
    size: 100,
    run: (size, { children }) =>
      children.run(Object.fromEntries(times(size, (at) => [`page-${at}`, page("flows", at)]))),
  },
  calls: { size: 100, run: calls("flows") },
  "calls across queues": { size: 100, run: calls("pages") },
  undos: {
    size: 50,
    async run(size, { step }) {
      for (let at = 0; at < size; at++) await step.run(`book-${at}`, () => at, { undo() {} });
      await step.rollback("all");
    },
  },
  "parallel retries under a rate limit": { size: 100, rate: { max: 10, duration: 100 }, run: retries(10) },
  "parallel retries with jitter": { size: 100, run: retries({ type: "fixed", delay: 1000, jitter: 1 }) },
  "parallel sleeps": {
    size: 100,
    run: (size, { step }) => Promise.all(times(size, (at) => step.sleep(`sleep-${at}`, 10 + 5 * at))),
  },
  "parallel permits": {
    size: 100,
    run: (size, context, callProvider) =>
      Promise.all(times(size, (at) => context.step.run(`embed-${at}`, () => callProvider(context)))),
  },
  "permits after a call": {
    size: 100,
    async run(size, context, callProvider) {
      await callProvider(context);
      await Promise.all(times(size, (at) => context.step.run(`embed-${at}`, () => callProvider(context))));
    },
  },
  "race branches": {
    size: 100,
    run: (size, { step }) =>
      step.race(
        "race",
        Object.fromEntries(times(size, (at) => [at, () => step.sleep(`sleep-${at}`, 500 + at * 1000)])),
      ),
  },
  "messages, parallel waits": {
    size: 50,
    message: (at) => `reply-${at}`,
    run: (size, { step }) => Promise.all(times(size, (at) => step.wait(`reply-${at}`))),
  },
  "messages, a sleep after each": {
    size: 15,
    message: () => "event",
    async run(size, { step }) {
      for (let at = 0; at < size; at++) {
        await step.wait(`event-${at}`, { for: "event" });
        await step.sleep(`pause-${at}`, 10);
      }
    },
  },
  "messages, a restart after each": {
    size: 30,
    message: () => "event",
    run: async (_size, { step }) => (await step.wait("event")).data.isLast || (await step.restart()),
  },
  "messages, a successor for each": {
    size: 30,
    message: () => "event",
    run: async (_size, { step }) => (await step.wait("event")).data.isLast,
  },
  "messages or a stop, a sleep after each": {
    size: 15,
    message: () => "event",
    async run(_size, { step }) {
      for (let at = 0; !(await eventOrStop(step, at)); at++) await step.sleep(`pause-${at}`, 10);
    },
  },
  "messages or a stop, a successor for each": {
    size: 30,
    message: () => "event",
    run: (_size, { step }) => eventOrStop(step),
  },
  "messages behind unread ones, a restart after each": {
    size: 30,
    message: (at, size) => (at < size / 2 ? "note" : "event"),
    async run(size, { step }) {
      if (!(await step.wait("event")).data.isLast) await step.restart();
      for (let at = 0; at < size / 2; at++) await step.wait(`note-${at}`, { for: "note" });
    },
  },
};

/**
 * Starts two workers for each of the queues `flows` and `pages`. Returns a function that runs a workflow to its end,
 * and resolves to the number of its runs.
 */
export function startWorkflows({ queue, startWorker, createLimiter, pause }) {
  const provider = createLimiter("provider", { concurrency: PROVIDER.concurrency });
  const callProvider = (context) => provider.run(context, () => pause(PROVIDER.callMs));
  let current;
  let sentCount = 0;
  // A key is remembered after its job has completed, so no run can use those of another.
  const nextKey = () => `key-${sentCount++}`;
  const handlers = {
    page: ({ data }) => pause(data.ms).then(() => PAGE),
    async flow(_job, context) {
      current.runs += 1;
      await context.step.version(1);
      return (await current.run(current.size, context, callProvider)) !== false;
    },
  };
  for (const name of ["flows", "flows", "pages", "pages"]) {
    startWorker(name, handlers, { concurrency: 25 })
      .on("completed", (_job, isDone) => isDone === true && current.tell())
      .on("failed", (_job, error) => current.tell(error));
  }
  return async ({ run, message, rate }, size) => {
    if (rate !== undefined) await queue.lane("limited").rate(rate);
    current = { run, size, runs: 0, ...signal() };
    await (message === undefined
      ? queue.add("flow", {}, rate && { lane: "limited" })
      : sendBacklog(
          queue,
          times(size, (at) => message(at, size)),
          nextKey,
        ));
    const cause = await current.heard;
    if (cause !== undefined) throw new Error("The workflow failed.", { cause });
    return current.runs;
  };
}

async function sendBacklog(queue, names, nextKey) {
  await queue.pause();
  for (const [at, name] of names.entries()) {
    const data = { text: PAGE, isLast: at === names.length - 1 };
    await queue.send("mailbox", name, data, { key: nextKey(), add: { name: "flow", data: {} } });
  }
  await queue.resume();
}

/** A workflow that stores `size` results of 20 kB, and calls `inspect` with its ID before it ends. */
export function storing(queue, inspect) {
  return {
    async run(size, { step }) {
      for (let at = 0; at < size; at++) await step.run(`model-${at}`, () => RESULT);
      await inspect((await queue.searchJobs()).jobs[0].id);
    },
  };
}
