/** The Node.js client's test program. README.md describes its commands and handlers. */

import { existsSync, writeSync } from "node:fs";
import { setTimeout as pause, setImmediate as yieldLoop } from "node:timers/promises";
import { closeOnSignal, defineQueue, Queue, RateLimitError, snooze, UnrecoverableError, Worker } from "echomq";
import { DEFINITION } from "./definition.mjs";

const print = (line) => writeSync(1, `${line}\n`);

async function waitFor(file, signal) {
  if (file === undefined) return;
  while (!existsSync(file)) await pause(10, undefined, { signal });
}

const VALUES = {
  cycle() {
    const list = [];
    list.push(list);
    return list;
  },
  nan: () => [0.5, Number.NaN],
  large: () => "x".repeat(17 * 2 ** 20),
  date: () => new Date(0),
  series: () => ({ a: 1, b: 2 }),
  datetime64: () => new Date(1000),
  "datetime64[s]": () => new Date(1000),
};

const HANDLERS = {
  echo: ({ data }) => data,
  async run({ data, attempt }, { signal }) {
    await waitFor(data.waitFor, signal);
    if (attempt <= (data.failures ?? 0)) throw new Error("down");
    return attempt;
  },
  async wait({ data, token, attempt }, { signal }) {
    await waitFor(data.waitFor, signal);
    if (token > 1) return attempt;
    const wait = data.headers ? new Headers(data.headers) : data.until ? new Date(data.until) : (data.text ?? data.ms);
    throw data.scope ? new RateLimitError(wait, { scope: data.scope }) : snooze(wait);
  },
  async write(job, context) {
    for (const chunk of job.data.output?.[job.attempt - 1] ?? []) void context.output(chunk ?? undefined);
    for (const line of job.data.log ?? []) await context.log(line);
    const attempt = await HANDLERS.run(job, context);
    for (const chunk of job.data.lastOutput ?? []) void context.output(chunk);
    return attempt;
  },
  async flood({ data }, { output }) {
    for (let count = 0; count < data.count; count++) void output("x".repeat(data.size));
    return await output(data.value ? VALUES[data.value]() : undefined).catch(({ code }) => code);
  },
  reject() {
    throw new UnrecoverableError("declined");
  },
  async crash({ data }, { signal }) {
    await waitFor(data.waitFor, signal);
    process.kill(process.pid, "SIGKILL");
  },
  value: ({ data }) => VALUES[data](),
  async add({ data }) {
    if (data.hasNoStore) delete process.env.ECHOMQ_URL;
    const queue = new Queue("mail", { connection: data.url ?? process.env.ECHOMQ_URL });
    try {
      await queue.add("welcome", 0, { delay: data.delay });
    } catch (cause) {
      const wrappers = { error: Error, unrecoverable: UnrecoverableError };
      throw data.wrap ? new wrappers[data.wrap]("no mail", { cause }) : cause;
    } finally {
      await queue.close();
    }
  },
  async cache({ data }) {
    const { Valkey } = await import("iovalkey");
    const cache = new Valkey(data.url);
    await cache.set("key", "value").finally(() => cache.disconnect());
  },
  group() {
    throw new AggregateError([new Error("first"), new Error("second")], "both failed");
  },
  unprintable() {
    throw Object.defineProperty(new Error(), "message", {
      get() {
        throw new Error("no text");
      },
    });
  },
  async compute({ data }) {
    while (!existsSync(data.waitFor)) await yieldLoop();
  },
  async tidy({ id }, { signal }) {
    try {
      await pause(3_600_000, undefined, { signal });
    } finally {
      await pause(50);
      print(`cleaned ${id}`);
    }
  },
  finish: (_job, { signal }) => pause(3_600_000, undefined, { signal }).catch(() => "finished"),
  hang: () => new Promise(() => {}),
};

function work(target, { shutdownTimeout, ...options }) {
  const announced = Object.entries(HANDLERS).map(([name, handler]) => [
    name,
    (job, context) => {
      print(`started ${job.id}`);
      return handler(job, context);
    },
  ]);
  const isDefined = typeof target !== "string";
  const handlers = Object.fromEntries(
    announced.filter(([name]) => !isDefined || name in DEFINITION.jobs || name in DEFINITION.workflows),
  );
  const worker = new Worker(target, isDefined ? target.handlers(handlers) : handlers, options);
  if (shutdownTimeout !== undefined) closeOnSignal([worker], { timeout: shutdownTimeout });
}

async function call(target, calls) {
  const queue = new Queue(target);
  const adapted = {
    add: async (...args) => (await queue.add(...args)).id,
    addAndWait: (name, data, opts) => queue.addAndWait(name, data, { opts }),
    state: (id) => queue.getState(id),
    waitFor,
    async addAll(count) {
      const adds = await Promise.allSettled(Array.from({ length: count }, () => queue.add("echo", 0)));
      return adds.flatMap(({ value }) => value?.id ?? []);
    },
  };
  for (const [method, ...args] of calls) {
    const reply = adapted[method]?.(...args) ?? queue[method](...args);
    const failure = (error) => ({ error: error.code, cancelled: error.details?.cancelled });
    print(JSON.stringify((await reply.catch(failure)) ?? null));
  }
  await queue.close();
}

async function produce(target, { count, until }) {
  const queue = new Queue(target);
  for (let made = 0; made < count && !existsSync(until); made++) {
    const adding = queue.add("echo", 0, { removeOnComplete: false });
    print(await adding.then(({ id }) => id).catch((error) => `failed ${error.message}`));
    await pause(5);
  }
  await queue.close();
}

const [command, name, argument] = process.argv.slice(2);
const target = name === "defined" ? defineQueue(name, DEFINITION) : name;
try {
  await { work, call, produce }[command](target, JSON.parse(argument));
} catch (error) {
  if (error.code === undefined) throw error;
  print(JSON.stringify({ error: error.code }));
}
