// Makes each call fail in each place, on a queue named after both, and logs to the logger that the argument names.
import { inspect } from "node:util";
import { BatchWorker, defineQueue, Queue, Worker } from "echomq";
import { createHttpApi } from "echomq/http";
import pino from "pino";
import winston from "winston";
import { CALLS } from "./failures.mjs";

function pinoLogger() {
  const log = pino({ level: "debug" }, pino.destination({ sync: true }));
  const adapt =
    (level) =>
    (message, { error, ...fields } = {}) =>
      log[level]({ ...fields, err: error }, message);
  return { debug: adapt("debug"), info: adapt("info"), warn: adapt("warn"), error: adapt("error") };
}

const LOGGERS = {
  default: () => undefined,
  console: () => console,
  pino: pinoLogger,
  winston: () => winston.createLogger({ level: "debug", transports: [new winston.transports.Console()] }),
};
const options = { connection: "memory:", logger: LOGGERS[process.argv[2]]() };
const data = { email: `${process.env.SECRET}@example.com` };
const once = { attempts: 1 };
const blocks = (name, job) => defineQueue(name, { workflows: { [job]: { ifExhausted: "block", opts: once } } });
const sandboxed = (name, sandbox) =>
  new Worker(name, new URL("failures.mjs", import.meta.url), { ...options, sandbox });

/** Each returns a worker. `fail` makes the call. */
const PLACES = {
  handler: (name, fail) => new Worker(name, fail, options),
  step: (name, fail) => new Worker(name, (_, { step }) => step.run("call", fail, once), options),
  blocked(name, fail, job) {
    const queue = blocks(name, job);
    return new Worker(queue, queue.handlers({ [job]: fail }), options);
  },
  undo(name, fail) {
    async function handle(_, { step }) {
      await step.run("first", () => 1, { undo: fail, undoAttempts: 1 });
      await step.run("second", () => Promise.reject(new Error("declined")), once);
    }
    return new Worker(name, handle, options);
  },
  hook(name, fail) {
    async function handle(_, { step }) {
      await step.onFailure("notify", fail);
      await step.run("second", () => Promise.reject(new Error("declined")), once);
    }
    return new Worker(name, handle, options);
  },
  listener: (name, fail) => new Worker(name, () => {}, options).on("completed", fail),
  batch: (name, fail) => new BatchWorker(name, fail, options),
  onBatch: (name, fail) => new BatchWorker(name, () => {}, { ...options, onBatch: fail }),
  sandbox: (name) => sandboxed(name, "thread"),
  uncaught: (name) => sandboxed(name, "process"),
};

for (const [library, call] of Object.entries(CALLS)) {
  const calls = [];
  const fail = () => calls[calls.push(call(data)) - 1];
  await Promise.all(
    Object.entries(PLACES).map(async ([place, start]) => {
      const name = `${place}-${library}`;
      const [worker, queue] = [start(name, fail, library), new Queue(name, options)];
      const job = await queue.add(library, { ...data, isUncaught: place === "uncaught" }, once);
      for await (const event of queue.watch(job.id)) if (event.blocked) break;
      await Promise.all([worker.close(), queue.close()]);
    }),
  );
  const api = createHttpApi({ ...options, queues: [blocks("mail", "send")], authorize: fail });
  await api.fetch(new Request("http://localhost/queues/mail/jobs/JOB0Nb1VTbfnu4"));
  await api.close();
  // The call's error does hold the secret, or the test would prove nothing.
  for (const { reason } of await Promise.allSettled(calls)) {
    if (!inspect(reason, { depth: 6, showHidden: true }).includes(process.env.SECRET))
      throw new Error(`${library} hides it`);
  }
}
